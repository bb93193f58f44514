/** The ciphers, each of which replaces a letter with a sign. */

import { drawDot, drawLetter, drawStrokes } from './drawing';
import { shuffled, type Random } from './random';
import { isRude } from './words';

export type CipherKind = 'shift' | 'numbers' | 'morse' | 'pigpen';

interface Sign {
  drawing: string;
  /** Empty if the sign cannot be written. */
  text: string;
}

interface Cipher {
  /** By the letter that a sign stands for, in the order of the key. */
  signs: Map<string, Sign>;
  cellWidth?: number;
  /** The key, for a screen reader. */
  spokenKey?: string;
}

const LATIN = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ';
const DIGITS = '0123456789';
const ALPHABETS = [
  LATIN,
  'ABCDEFGHIJKLMNÑOPQRSTUVWXYZ',
  'ΑΒΓΔΕΖΗΘΙΚΛΜΝΞΟΠΡΣΤΥΦΧΨΩ',
  'АБВГДЕЁЖЗИЙКЛМНОПРСТУФХЦЧШЩЪЫЬЭЮЯ',
  'АБВГҐДЕЄЖЗИІЇЙКЛМНОПРСТУФХЦЧШЩЬЮЯ',
];

/** Returns a cipher that has a sign for each character of a text, or undefined if the kind lacks a sign. */
export function cipherOf(kind: CipherKind, text: string[], random: Random): Cipher | undefined {
  const letters = text.filter((character) => !DIGITS.includes(character));
  const alphabet = ALPHABETS.find((candidate) => letters.every((letter) => candidate.includes(letter)));
  if (!alphabet) return undefined;

  // A key has the whole alphabet, so that it does not show which letters the text has.
  const ranges = [letters.length > 0 ? alphabet : '', letters.length < text.length ? DIGITS : ''].filter(Boolean);
  const cipher = {
    shift: () => shift(ranges, text, random),
    numbers: () => numbers(alphabet),
    morse: () => morse(ranges.join('')),
    pigpen,
  }[kind]();
  return text.every((character) => cipher?.signs.has(character)) ? cipher : undefined;
}

const written = (text: string): Sign => ({ text, drawing: drawLetter(text) });

/** Caesar's cipher. Letters and digits each wrap around, so the distance is below 10. */
function shift(ranges: string[], text: string[], random: Random): Cipher | undefined {
  function by(distance: number): Cipher {
    // A player looks up the sign, so the key is in the order of the signs.
    const pairs = ranges.flatMap((range) =>
      [...range].map((sign, i) => [range.at(i - distance)!, written(sign)] as const),
    );
    const examples = ranges.map((range) => `${range[distance]} = ${range[0]}`);
    return { signs: new Map(pairs), spokenKey: ` (${examples.join(', ')})` };
  }

  const ciphers = shuffled([2, 3, 4, 5, 6, 7, 8, 9], random).map(by);
  return ciphers.find(({ signs }) => !isRude(text.map((character) => signs.get(character)!.text).join('')));
}

function numbers(alphabet: string): Cipher {
  return {
    signs: new Map([...alphabet].map((letter, i) => [letter, written(String(i + 1))])),
    spokenKey: ` (1 = ${alphabet[0]}, ${alphabet.length} = ${alphabet.at(-1)})`,
  };
}

/** From ITU-R M.1677-1, with the customary Ñ. The common libraries drop accented letters, or disagree on them. */
const MORSE = `A.- B-... C-.-. D-.. E. F..-. G--. H.... I.. J.--- K-.- L.-.. M-- N-. Ñ--.-- O--- P.--. Q--.- R.-. S...
  T- U..- V...- W.-- X-..- Y-.-- Z--.. 0----- 1.---- 2..--- 3...-- 4....- 5..... 6-.... 7--... 8---.. 9----.`;

/** Dots and dashes are drawn, because a font would join the dashes, and put the dots below them. */
function morse(characters: string): Cipher {
  const [DASH, GAP] = [6, 6];
  function sign(code: string): Sign {
    const lengths = [...code].map((mark) => (mark === '-' ? DASH : 0));
    let x = -lengths.reduce((sum, length) => sum + GAP + length) / 2;
    let drawing = '';
    for (const length of lengths) {
      drawing += length > 0 ? drawStrokes(`M${x} 0L${x + length} 0`) : drawDot(x, 0);
      x += length + GAP;
    }
    return { text: code, drawing };
  }

  const entries = MORSE.split(/\s+/).filter((entry) => characters.includes(entry[0]!));
  const signs = new Map(entries.map((entry) => [entry[0]!, sign(entry.slice(1))]));
  return { signs, cellWidth: characters === LATIN ? 52 : 72 };
}

/** The common form of the cipher: a grid for A to I, a grid with dots, a cross for S to V, and a cross with dots. */
function pigpen(): Cipher {
  const grid = Array.from({ length: 9 }, (_, i) => {
    const [row, column] = [Math.floor(i / 3), i % 3];
    const walls = [
      row > 0 && 'M-7 -7L7 -7',
      row < 2 && 'M-7 7L7 7',
      column > 0 && 'M-7 -7L-7 7',
      column < 2 && 'M7 -7L7 7',
    ];
    return drawStrokes(walls.filter(Boolean).join(''));
  });
  const cross = ['M-8 -6L0 9L8 -6', 'M-6 -8L9 0L-6 8', 'M6 -8L-9 0L6 8', 'M-8 6L0 -9L8 6'].map(drawStrokes);

  // In a cross, the dot is nearer to the opening, where it does not touch the lines.
  const dots = [drawDot(0, -3), drawDot(-3, 0), drawDot(3, 0), drawDot(0, 3)];
  const drawings = [
    ...grid,
    ...grid.map((pen) => pen + drawDot(0, 0)),
    ...cross,
    ...cross.map((pen, i) => pen + dots[i]),
  ];
  return { signs: new Map(drawings.map((drawing, i) => [LATIN[i]!, { drawing, text: '' }])) };
}
