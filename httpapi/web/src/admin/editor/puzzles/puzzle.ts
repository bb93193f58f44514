/**
 * Turns a word or a short sentence into a puzzle. A puzzle is an instruction and one picture, so a hunt stores, packs
 * and exports it like any other task. Everything here is a function of its arguments.
 */

import { cipherOf, type CipherKind } from './ciphers';
import { drawGrid, drawLetter, drawWords } from './drawing';
import { plainWords, wordsOf, type Word } from './letters';
import { mirrorWriting } from './mirror';
import { seeded, shuffled, type Random } from './random';
import { wordSearch } from './search';
import { isRude, SEARCH_WORDS, sentencesIn } from './words';

export const KINDS = ['shift', 'numbers', 'morse', 'pigpen', 'mirror', 'anagram', 'search'] as const;
export type Kind = (typeof KINDS)[number];

/** The most letters and digits of a text. More would push a cipher's key off a phone's screen. */
export const MAX_LETTERS = 60;

export interface Puzzle {
  /** The picture, with the key of a cipher. It is black on white in any theme. */
  svg: string;
  instruction: string;
  /** Stands for the picture in a screen reader. It has the encoded text, if that can be spoken. */
  description: string;
  /** Gives away the first letters. */
  hint: string;
  /** What a player decodes, such as "KUEHLSCHRANK" for "Kühlschrank". */
  solution: string;
  /** The size of a word search. */
  grid?: { columns: number; rows: number };
}

/** What differs between the kinds. */
interface Encoding extends Pick<Puzzle, 'svg' | 'grid'> {
  solution: Word[];
  spoken?: string;
  wordsToFind?: string[];
}

/**
 * Returns a puzzle, or undefined if the kind does not suit the text. For example, Morse has no Greek letters, and
 * "OTTO" is its own mirror image. The language, such as "de-CH", is that of the players. The seed is any integer.
 */
export function makePuzzle(kind: Kind, text: string, language: string, seed: number): Puzzle | undefined {
  const base = language.split('-')[0]!;
  const words = wordsOf(text, base);
  if (words.length === 0 || words.flat().length > MAX_LETTERS) return undefined;

  const encoding = encode(kind, words, base, seeded(seed));
  if (!encoding) return undefined;

  const { svg, grid, solution, spoken, wordsToFind } = encoding;
  const sentences = sentencesIn(base);

  // The hint spells the text as it was written. The solution for "Tür" is TUER, and "TU…" would suggest other words.
  const characters = words.flatMap((word) => [' ', ...word]).slice(1);
  const beginning = characters.slice(0, Math.ceil(characters.length / 3) + (kind === 'anagram' ? 1 : 0));
  return {
    svg,
    grid,
    instruction: wordsToFind ? `${sentences[kind]}\n\n**${wordsToFind.join(', ')}**` : sentences[kind],
    description: spoken ?? sentences.picture,
    hint: `${sentences.hint} ${beginning.join('').trim()}…`,
    solution: solution.map((word) => word.join('')).join(' '),
  };
}

/** Returns the Markdown of a puzzle whose picture has a media id. The title of a grid lets players mark its cells. */
export function taskOf({ instruction, description, grid }: Puzzle, media: string): string {
  const title = grid ? ` "${grid.columns}×${grid.rows}"` : '';
  return `${instruction}\n\n![${description}](media:${media}${title})`;
}

/**
 * Returns the text answers that a clue needs, if they are matched loosely. The solution is listed beside the text
 * unless the two differ only in what the server certainly ignores: "BUZON" is "buzón", but "10 30" is not "10:30".
 */
export function answersOf({ solution }: Puzzle, text: string): string[] {
  const ignored = /\d/.test(text) ? /([A-Z])\p{M}+/gu : /([A-Z])\p{M}+|[\s.,!?¿¡'’]/gu;
  const key = (spelling: string) => spelling.trim().toUpperCase().normalize('NFD').replace(ignored, '$1');
  return key(text) === key(solution) ? [text.trim()] : [text.trim(), solution];
}

function encode(kind: Kind, words: Word[], language: string, random: Random): Encoding | undefined {
  switch (kind) {
    case 'mirror':
      return asMirror(words) ?? asMirror(plainWords(words, language));
    case 'anagram':
      return asAnagram(words, random);
    case 'search':
      return asSearch(plainWords(words, language), language, random);
    default:
      return asCipher(kind, plainWords(words, language), random);
  }
}

const spell = (words: Word[]) => words.map((word) => word.join(' ')).join(' / ');

function asCipher(kind: CipherKind, words: Word[], random: Random): Encoding | undefined {
  const cipher = cipherOf(kind, words.flat(), random);
  if (!cipher) return undefined;

  const { signs, cellWidth, spokenKey = '' } = cipher;
  const encoded = words.map((word) => word.map((letter) => signs.get(letter)!));
  const key = [...signs].map(([letter, { drawing }]) => ({ drawing, letter }));
  return {
    svg: drawWords(encoded, { cellWidth, key }),
    solution: words,
    spoken: kind === 'pigpen' ? undefined : spell(encoded.map((word) => word.map(({ text }) => text))) + spokenKey,
  };
}

function asMirror(words: Word[]): Encoding | undefined {
  const svg = mirrorWriting(words);
  return svg ? { svg, solution: words } : undefined;
}

/** The scripts in which a word is a row of separate letters or syllables. In Thai or Devanagari, those combine. */
const ANAGRAM_LETTER = /^[\p{sc=Latn}\p{sc=Grek}\p{sc=Cyrl}\p{sc=Arab}\p{sc=Hebr}\p{scx=Hira}\p{scx=Kana}\p{sc=Hang}]/u;
const RIGHT_TO_LEFT = /^[\p{sc=Arab}\p{sc=Hebr}]/u;
const SHUFFLES = 50;

/** Other words may have the same letters, as LEMON and MELON do, so the picture gives each word's first letter. */
function asAnagram(words: Word[], random: Random): Encoding | undefined {
  const letters = words.flat();
  const rightToLeft = RIGHT_TO_LEFT.test(letters[0]!);
  const suits = (letter: string) =>
    ANAGRAM_LETTER.test(letter) && !/\p{N}/u.test(letter) && RIGHT_TO_LEFT.test(letter) === rightToLeft;
  if (!letters.every(suits)) return undefined;

  const mixed = words.map((word) => {
    const unmoved = (order: Word) => order.filter((letter, i) => letter === word[i]).length;
    const orders = Array.from({ length: SHUFFLES }, () => shuffled(word, random));
    return orders.filter((order) => !isRude(order.join(''))).sort((a, b) => unmoved(a) - unmoved(b))[0] ?? word;
  });
  if (!words.some((word, i) => word.length >= 3 && word.join('') !== mixed[i]!.join(''))) return undefined;

  const cells = mixed.map((word, w) =>
    word.map((letter, i) => ({ drawing: drawLetter(letter), letter: i === 0 ? words[w]![0] : undefined })),
  );
  const initials = words.map(([first]) => `${first}…`).join(' ');
  return { svg: drawWords(cells, { rightToLeft }), solution: words, spoken: `${spell(mixed)} (${initials})` };
}

function asSearch(words: Word[], language: string, random: Random): Encoding | undefined {
  const vocabulary = SEARCH_WORDS[language]?.split(/\s+/);
  const search = vocabulary && wordSearch(words.flat().join(''), vocabulary, random);
  if (!search) return undefined;

  const { rows, hidden } = search;
  return {
    svg: drawGrid(rows),
    grid: { columns: rows[0]!.length, rows: rows.length },
    solution: words,
    spoken: spell(rows),
    wordsToFind: hidden,
  };
}
