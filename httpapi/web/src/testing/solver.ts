/**
 * Solves a puzzle from what a player gets: the task and the picture. It shares no code or table with the puzzle maker,
 * and goes by where things are drawn, not by their order in the file.
 */

import assert from 'node:assert/strict';

type Point = [x: number, y: number];

interface Cell {
  x: number;
  y: number;
  /** The large text, and the small text below it. */
  text: string;
  below: string;
  strokes: Point[][];
  dots: Point[];
  isKey: boolean;
}

const matches = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map((match) => match.slice(1));

/** Returns points along each line and curve of a path. */
function trace(path: string): Point[][] {
  const between = (a: Point, b: Point, t: number): Point => [a[0] + (b[0] - a[0]) * t, a[1] + (b[1] - a[1]) * t];
  let pen: Point = [0, 0];
  return matches(path, /([MLQ])([^MLQ]+)/g).flatMap(([command, numbers]) => {
    const points = matches(numbers!, /(\S+) (\S+)/g).map((pair) => pair.map(Number) as Point);
    const [from, to] = [pen, points.at(-1)!];
    const control = command === 'Q' ? points[0]! : between(from, to, 0.5);
    pen = to;
    const at = (t: number) => between(between(from, control, t), between(control, to, t), t);
    return command === 'M' ? [] : [Array.from({ length: 9 }, (_, i) => at(i / 8))];
  });
}

/** Returns the cells of a picture in reading order. */
function cellsOf(svg: string, rightToLeft = false): Cell[] {
  const [width, height] = matches(svg, /viewBox="0 0 (\S+) (\S+)"/g)[0]!.map(Number);
  const cells = matches(svg, /translate\((\S+) (\S+)\)">(.*?)<\/g>/g).map(([x, y, content = '']) => ({
    x: Number(x),
    y: Number(y),
    text: /"bold">([^<]+)/.exec(content)?.[1] ?? '',
    below: /<text[^>]*fill[^>]*>([^<]+)/.exec(content)?.[1] ?? '',
    strokes: matches(content, / d="(.*?)"/g).flatMap(([path]) => trace(path!)),
    dots: matches(content, /cx="(.*?)" cy="(.*?)"/g).map((pair) => pair.map(Number) as Point),
    isKey: /<rect[^>]*fill="#/.test(content),
  }));

  const isVisible = ({ x, y }: Cell) => x > 12 && x < width! - 12 && y > 12 && y < height! - 12;
  return cells.filter(isVisible).sort((a, b) => a.y - b.y || (rightToLeft ? b.x - a.x : a.x - b.x));
}

/** Groups cells into words. A gap or the end of a line ends a word, unless the line ends with a hyphen. */
function wordsOf(cells: Cell[], pitch: number): Cell[][] {
  const words: Cell[][] = [];
  for (const [i, cell] of cells.entries()) {
    const last = cells[i - 1];
    const continues = last && (last.below === '-' || (last.y === cell.y && Math.abs(cell.x - last.x) < 1.5 * pitch));
    if (!continues) words.push([]);
    if (cell.below !== '-') words.at(-1)!.push(cell);
  }
  return words;
}

const read = (words: Cell[][], letterOf: (cell: Cell) => string | undefined) =>
  words.map((word) => word.map((cell) => letterOf(cell) ?? '?').join('')).join(' ');

export const keyOf = (svg: string) => cellsOf(svg).filter(({ isKey }) => isKey);

/** Looks up each sign in the picture's key, in which exactly one sign must look the same. */
export function solveCipher(svg: string): string {
  const look = ({ text, strokes, dots }: Cell) => JSON.stringify([text, strokes, dots]);
  const key = keyOf(svg);
  const letters = new Map(key.map((cell) => [look(cell), cell.below]));
  assert.equal(letters.size, key.length);

  const message = cellsOf(svg).filter(({ isKey }) => !isKey);
  return read(wordsOf(message, key[1]!.x - key[0]!.x), (cell) => letters.get(look(cell)));
}

/** Reads a sign without the key. In this tree, a dot leads from position n to 2n, and a dash to 2n + 1. */
export function morseLetter({ dots, strokes }: Cell): string | undefined {
  const tree = '??ETIANMSURWDKGOHVF?L?PJBXCYZQ??54?3???2???????16???????7??Ñ8?90';
  const marks = [...dots.map(([x]) => ({ x, bit: 0 })), ...strokes.map(([start]) => ({ x: start![0], bit: 1 }))];
  return tree[marks.sort((a, b) => a.x - b.x).reduce((n, { bit }) => 2 * n + bit, 1)];
}

/** Reads a sign without the key, by the sides on which its pen is closed: north, east, south and west. */
export function pigpenLetter({ dots, strokes }: Cell): string | undefined {
  const sideOf = ([x, y]: Point) => (Math.abs(x) > Math.abs(y) ? (x > 0 ? 'E' : 'W') : y > 0 ? 'S' : 'N');
  const [start, end] = [strokes[0]![0]!, strokes[0]!.at(-1)!];
  if (start[0] !== end[0] && start[1] !== end[1]) return ['STUV', 'WXYZ'][dots.length]!['SEWN'.indexOf(sideOf(end))];

  const walls = strokes
    .map((stroke) => sideOf(stroke[4]!))
    .sort()
    .join('');
  return ['ABCDEFGHI', 'JKLMNOPQR'][dots.length]!['ES ESW SW ENS ENSW NSW EN ENW NW'.split(' ').indexOf(walls)];
}

/** What the capitals and digits look like, in 5 by 7 dots. */
const DOT_MATRIX = `
..#.. ####. .###. ####. ##### ##### .###. #...# ..#.. ...#. #...# #.... #...# #...# .###. ####. .###. ####.
..#.. #...# #...# #...# #.... #.... #...# #...# ..#.. ...#. #..#. #.... #...# ##..# #...# #...# #...# #...#
.#.#. #...# #.... #...# #.... #.... #.... #...# ..#.. ...#. #.#.. #.... ##.## ##..# #...# #...# #...# #...#
.#.#. ####. #.... #...# ####. ####. #.### ##### ..#.. ...#. ###.. #.... ##.## #.#.# #...# ####. #...# ####.
.###. #...# #.... #...# #.... #.... #...# #...# ..#.. #..#. #.#.. #.... #.#.# #..## #...# #.... #...# #..#.
#...# #...# #...# #...# #.... #.... #...# #...# ..#.. #..#. #..#. #.... #.#.# #..## #...# #.... #.### #..#.
#...# ####. .###. ####. ##### #.... .###. #...# ..#.. .##.. #...# ##### #...# #...# .###. #.... .#### #...#

.###. ##### #...# #...# #.#.# #...# #...# ##### .###. ..#.. .###. .#### ...#. .###. .###. ##### .###. .###.
#...# ..#.. #...# #...# #.#.# .#.#. .#.#. ...#. #..## .##.. #...# ...#. ..##. #.... #...# ....# #...# #...#
#.... ..#.. #...# .#.#. #.#.# .#.#. .#.#. ...#. #.#.# ..#.. ....# ..##. .#.#. ####. #.##. ...#. .#.#. #...#
.###. ..#.. #...# .#.#. ##.## ..#.. ..#.. ..#.. #.#.# ..#.. ...#. ....# .#.#. ....# ##..# ...#. .###. #..##
....# ..#.. #...# .#.#. ##.## .#.#. ..#.. .#... #.#.# ..#.. ..#.. ....# ##### ....# #...# ..#.. #...# .##.#
#...# ..#.. #...# ..#.. .#.#. .#.#. ..#.. .#... ##..# ..#.. .#... #...# ...#. #...# #...# ..#.. #...# #...#
.###. ..#.. .###. ..#.. .#.#. #...# ..#.. ##### .###. ..#.. ##### .###. ...#. .###. .###. .#... .###. .###.`;

const SHAPES = [...'ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789'].map((letter, i) => {
  const rows = DOT_MATRIX.trim().split('\n\n')[Math.floor(i / 18)]!.split('\n');
  const points = rows.flatMap((row, y) =>
    [...row.split(' ')[i % 18]!].flatMap((dot, x): Point[] => (dot === '#' ? [[3.6 * (x - 2), 4 * (y - 3)]] : [])),
  );
  return { letter, points };
});

const recognized = new Map<string, string>();

/** Flips the picture, and takes each letter for the shape that is nearest to it. Accents are passed over. */
export function solveMirror(svg: string): string {
  const distance = (from: Point[], to: Point[]) =>
    from.reduce((sum, [x, y]) => sum + Math.min(...to.map(([u, v]) => (x - u) ** 2 + (y - v) ** 2)), 0) / from.length;

  return read(wordsOf(cellsOf(svg, true), 24), ({ strokes }) => {
    const body = strokes.filter(([start]) => Math.abs(start![1]) <= 12);
    const ink = body.flat().map(([x, y]): Point => [-x, y]);
    if (!recognized.has(String(ink))) {
      const errors = SHAPES.map(({ points }) => distance(ink, points) + distance(points, ink));
      recognized.set(String(ink), SHAPES[errors.indexOf(Math.min(...errors))]!.letter);
    }
    return recognized.get(String(ink));
  });
}

/** Looks up each word in a dictionary, by its letters and by the first letter that the picture gives. */
export function solveAnagram(svg: string, dictionary: string[]): string {
  const sorted = (letters: string) => [...letters].sort().join('');
  const solve = (word: Cell[]) => {
    const letters = sorted(word.map(({ text }) => text).join(''));
    return dictionary.find((entry) => entry[0] === word[0]!.below && sorted(entry) === letters);
  };
  return wordsOf(cellsOf(svg, /[\p{sc=Arab}\p{sc=Hebr}]/u.test(svg)), 28)
    .map(solve)
    .join(' ');
}

/** Returns the cells of each occurrence of a word in a grid, in any of the eight directions. */
export function occurrences(svg: string): (word: string) => number[][] {
  const letters = cellsOf(svg).map(({ text }) => text);
  const size = Math.sqrt(letters.length);
  const directions = [-1, 0, 1].flatMap((dx) => [-1, 0, 1].flatMap((dy): Point[] => (dx || dy ? [[dx, dy]] : [])));
  const indexOf = (x: number, y: number) => (x >= 0 && x < size ? y * size + x : -1);
  const rays = (start: number, length: number) =>
    directions.map(([dx, dy]) =>
      Array.from({ length }, (_, i) => indexOf((start % size) + i * dx, Math.floor(start / size) + i * dy)),
    );

  return (word) =>
    letters
      .flatMap((letter, start) => (letter === word[0] ? rays(start, word.length) : []))
      .filter((ray) => ray.every((cell, i) => letters[cell] === word[i]));
}

/** Crosses out the task's words, each of which must occur exactly once, and reads the rest. */
export function solveSearch(svg: string, task: string): string {
  const words = /\*\*(.+)\*\*/.exec(task)![1]!.split(', ');
  const found = words.map(occurrences(svg));
  assert.deepEqual(
    found.map(({ length }) => length),
    [...new Set(words)].map(() => 1),
  );

  return cellsOf(svg)
    .map(({ text }, i) => (found.flat(2).includes(i) ? '' : text))
    .join('');
}
