/** A word search whose remaining letters, read row by row, spell a message. */

import { shuffled, type Random } from './random';
import { isRude } from './words';

interface WordSearch {
  rows: string[][];
  /** The words to find, in alphabetical order. Each runs to the right or down. */
  hidden: string[];
}

/** A longer message needs more than eight columns, whose cells would be too small to tap. */
const MESSAGE = /^[A-ZÑ]{3,30}$/;
const ATTEMPTS = 2000;

/** Returns a word search with words of a vocabulary, or undefined if the message does not suit one. */
export function wordSearch(message: string, vocabulary: string[], random: Random): WordSearch | undefined {
  if (!MESSAGE.test(message)) return undefined;

  // The list of words must not give the message away, as SUN would for SUNFLOWER.
  const usable = vocabulary.filter((word) => !message.includes(word) && !word.includes(message));
  const size = message.length <= 6 ? 5 : message.length <= 12 ? 6 : message.length <= 20 ? 7 : 8;

  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const search = fill(size, message, shuffled(usable, random), random);
    if (search && isFair(search, message)) return search;
  }
  return undefined;
}

/** Places words until exactly the message's cells remain. It returns undefined if the words run out first. */
function fill(size: number, message: string, words: string[], random: Random): WordSearch | undefined {
  const cells = Array<string>(size * size).fill('');
  const hidden: string[] = [];
  let spare = cells.length - message.length;

  for (const word of words) {
    // A word may cross others, but needs two cells of its own. A single spare cell could thus never be filled.
    const places = placesOf(word, cells, size).filter(
      ({ added }) => added >= 2 && (added === spare || added < spare - 1),
    );
    const place = places[random(places.length)];
    if (!place) continue;

    for (const [i, letter] of [...word].entries()) cells[place.start + i * place.step] = letter;
    hidden.push(word);
    spare -= place.added;
    if (spare === 0) break;
  }
  if (spare > 0) return undefined;

  const remaining = [...message];
  const letters = cells.map((letter) => letter || remaining.shift()!);
  const rows = Array.from({ length: size }, (_, y) => letters.slice(y * size, (y + 1) * size));
  return { rows, hidden: hidden.sort() };
}

/** Returns where a word fits, and how many empty cells it would take there. */
function placesOf(word: string, cells: string[], size: number) {
  const places: { start: number; step: number; added: number }[] = [];
  function consider(start: number, step: number) {
    let added = 0;
    for (let i = 0; i < word.length; i++) {
      const cell = cells[start + i * step];
      if (!cell) added++;
      else if (cell !== word[i]) return;
    }
    places.push({ start, step, added });
  }

  for (let line = 0; line < size; line++) {
    for (let offset = 0; offset + word.length <= size; offset++) {
      consider(line * size + offset, 1);
      consider(offset * size + line, size);
    }
  }
  return places;
}

/**
 * Checks what neighboring letters spell by chance, in all eight directions. If a word occurred twice, a player could
 * cross out the wrong cells, and other letters would remain.
 */
function isFair({ rows, hidden }: WordSearch, message: string): boolean {
  const lines = new Map<string, string>();
  for (const [y, row] of rows.entries()) {
    for (const [x, letter] of row.entries()) {
      for (const line of [`row ${y}`, `column ${x}`, `falling ${x - y}`, `rising ${x + y}`]) {
        lines.set(line, (lines.get(line) ?? '') + letter);
      }
    }
  }

  const forward = [...lines.values()].join(' ');
  const text = `${forward} ${[...forward].reverse().join('')}`;
  const showsMessage = text.includes(message) || rows.flat().join('').includes(message);
  return !showsMessage && !isRude(text) && hidden.every((word) => text.indexOf(word) === text.lastIndexOf(word));
}
