/**
 * Mirror writing. Its letters are strokes, because flipped text would leave the answer in the picture's source. So
 * would the library hersheytext, which names the letter of each path.
 */

import { drawStrokes, drawWords } from './drawing';
import type { Word } from './letters';

const OVAL = 'M8 0Q16 0 16 12Q16 24 8 24Q0 24 0 12Q0 0 8 0';
const BOWL = 'M1 24L1 0L8 0Q15 0 15 6Q15 13 8 13L1 13';

/** SVG paths in a box that is 16 wide and 24 high. All coordinates are absolute, and come in pairs. */
const STROKES: Record<string, string> = {
  A: 'M0 24L8 0L16 24M3 16L13 16',
  B: 'M1 0L1 24L8 24Q15 24 15 18Q15 11 8 11L1 11M8 11Q14 11 14 5Q14 0 8 0L1 0',
  C: 'M16 5Q14 0 9 0Q0 0 0 12Q0 24 9 24Q14 24 16 19',
  D: 'M1 0L1 24L6 24Q16 24 16 12Q16 0 6 0L1 0',
  E: 'M15 0L1 0L1 24L15 24M1 12L11 12',
  F: 'M15 0L2 0L2 24M2 12L11 12',
  G: 'M16 5Q14 0 9 0Q0 0 0 12Q0 24 9 24Q16 24 16 14L9 14',
  H: 'M1 0L1 24M15 0L15 24M1 12L15 12',
  I: 'M8 0L8 24',
  J: 'M13 0L13 17Q13 24 8 24Q2 24 2 17',
  K: 'M1 0L1 24M15 0L1 15M6 10L15 24',
  L: 'M2 0L2 24L15 24',
  M: 'M-1 24L-1 0L8 21L17 0L17 24',
  N: 'M1 24L1 0L15 24L15 0',
  O: OVAL,
  P: BOWL,
  Q: `${OVAL}M9 19L16 26`,
  R: `${BOWL}M8 13L15 24`,
  S: 'M15 3Q12 0 8 0Q1 0 1 6Q1 10 8 12Q15 14 15 18Q15 24 8 24Q4 24 1 21',
  T: 'M0 0L16 0M8 0L8 24',
  U: 'M1 0L1 16Q1 24 8 24Q15 24 15 16L15 0',
  V: 'M0 0L8 24L16 0',
  W: 'M-2 0L3 24L8 2L13 24L18 0',
  X: 'M1 0L15 24M15 0L1 24',
  Y: 'M0 0L8 12L16 0M8 12L8 24',
  Z: 'M1 0L15 0L1 24L15 24',
  0: 'M8 0Q14 0 14 12Q14 24 8 24Q2 24 2 12Q2 0 8 0M12 3L4 21', // the slash tells it from O
  1: 'M4 5L10 0L10 24',
  2: 'M2 6Q2 0 8 0Q14 0 14 6Q14 9 11 13L1 24L15 24',
  3: 'M3 0L14 0L8 9Q15 9 15 16Q15 24 7 24Q3 24 1 20',
  4: 'M11 24L11 0L0 16L16 16',
  5: 'M13 0L3 0L2 10Q5 8 8 8Q15 8 15 16Q15 24 7 24Q3 24 1 20',
  6: 'M14 3Q12 0 9 0Q1 0 1 14Q1 24 8 24Q15 24 15 16Q15 9 8 9Q3 9 1 15',
  7: 'M1 0L15 0L5 24',
  8: 'M8 10Q2 9 2 5Q2 0 8 0Q14 0 14 5Q14 9 8 10Q1 12 1 18Q1 24 8 24Q15 24 15 18Q15 12 8 10',
  9: 'M2 21Q4 24 7 24Q15 24 15 10Q15 0 8 0Q1 0 1 8Q1 15 8 15Q13 15 15 9',
  '\u0300': 'M6 -8L10 -5', // grave
  '\u0301': 'M6 -5L10 -8', // acute
  '\u0302': 'M4 -5L8 -8L12 -5', // circumflex
  '\u0303': 'M3 -5Q5 -9 8 -6Q11 -3 13 -7', // tilde
  '\u0308': 'M4 -6L4 -5M12 -6L12 -5', // diaeresis
  '\u0327': 'M9 25Q13 30 6 30', // cedilla
};

const SYMMETRIC = /^[AHIMOTUVWXY8ÄÖÜ]+$/;

/** Returns the picture, or undefined if a letter has no strokes, or if the mirror would change nothing. */
export function mirrorWriting(words: Word[]): string | undefined {
  const text = words.flat().join('');
  const partsOf = (letters: string) => [...letters.normalize('NFD')].map((part) => STROKES[part]);
  if (!partsOf(text).every(Boolean)) return undefined;
  if (SYMMETRIC.test(text) && text === [...text].reverse().join('')) return undefined;

  const flip = (path: string) => path.replace(/(-?\d+) (-?\d+)/g, (_, x, y) => `${8 - x} ${y - 12}`);
  const cellOf = (letter: string) => ({
    drawing: partsOf(letter)
      .map((path) => drawStrokes(flip(path!)))
      .join(''),
  });
  return drawWords(
    words.map((word) => word.map(cellOf)),
    { cellWidth: 24, rightToLeft: true, boxes: false },
  );
}
