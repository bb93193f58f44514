/** Reduces a text to the letters that a puzzle can show. */

/** Capital letters, each with its accents, and digits. */
export type Word = string[];

/** Unicode counts some of these as punctuation, but each stands for a word. */
const SYMBOL = /[\p{S}#%&*/@\\§]/u;

/** Returns the words of a text, without punctuation. A text with a symbol has no words: "2+2" must not become "2 2". */
export function wordsOf(text: string, language: string): Word[] {
  // An apostrophe joins two words in "l'arbre", but not in "Dad's".
  const joined = text.replace(/['’´`]/g, language === 'en' || language === 'de' ? '' : ' ').replace(/\p{Cf}/gu, '');
  if (SYMBOL.test(joined)) return [];

  const capitals = joined.normalize('NFKC').replaceAll('ẞ', 'ß').toUpperCase().normalize('NFC');
  return (capitals.match(/(?:[\p{L}\p{N}]\p{M}*)+/gu) ?? []).map((word) => [...word.match(/.\p{M}*/gu)!]);
}

/** The letters for which removing an accent is not enough. */
const SPELLINGS: Record<string, string> = { Æ: 'AE', Œ: 'OE', Ø: 'O', Ł: 'L', Đ: 'D', Ð: 'D', Þ: 'TH' };
const UMLAUTS: Record<string, string> = { Ä: 'AE', Ö: 'OE', Ü: 'UE' };

/** Spells words as a crossword does: É as E, and in German Ü as UE. */
export function plainWords(words: Word[], language: string): Word[] {
  function plain(letter: string): string {
    if (language === 'de' && UMLAUTS[letter]) return UMLAUTS[letter];

    // These are letters of their own. Without its tilde, "año" is another word.
    if (letter === 'Ñ' || /\p{sc=Cyrl}/u.test(letter)) return letter;
    return SPELLINGS[letter] ?? letter.normalize('NFD').replace(/\p{M}/gu, '');
  }
  return words.map((word) => word.flatMap((letter) => [...plain(letter)]));
}
