/**
 * Lays out a puzzle as SVG. A unit is about one pixel of a phone's screen. A sign is drawn around the point (0, 0).
 * Texts are only letters and digits, so nothing needs escaping.
 */

/** A sign, and the letter below it. Without a letter, there is room to write one. */
interface Cell {
  drawing: string;
  letter?: string;
}

const MARGIN = 10;
const LINE_WIDTH = 364;
const WIDTH = LINE_WIDTH + 2 * MARGIN;
const KEY_ROW_HEIGHT = 54;
const GRID_CELL = 48;

/** A large screen or a sheet of paper shows the picture this much larger. */
const SCALE = 1.5;

export function drawLetter(text: string): string {
  const isNumber = /^\d+$/.test(text); // two digits must stand apart from their neighbors
  return `<text y="7" font-size="${isNumber ? 16 : 21}" font-weight="bold">${text}</text>`;
}

export const drawStrokes = (path: string) => `<path d="${path}" fill="none" stroke="#000" stroke-width="2.4"/>`;
export const drawDot = (x: number, y: number) => `<circle cx="${x}" cy="${y}" r="2"/>`;

const drawAt = (x: number, y: number, content: string) => `<g transform="translate(${x} ${y})">${content}</g>`;
const drawBelow = (letter: string, y: number) => `<text y="${y}" font-size="17" fill="#14532d">${letter}</text>`;

function drawBox(width: number, top: number, height: number, fill = 'none'): string {
  return `<rect x="${-width / 2}" y="${top}" width="${width}" height="${height}" fill="${fill}" stroke="#999"/>`;
}

function picture(width: number, height: number, content: string[]): string {
  return (
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width * SCALE}" height="${height * SCALE}" ` +
    `viewBox="0 0 ${width} ${height}" font-family="Verdana, Arial, sans-serif" text-anchor="middle" ` +
    `stroke-linecap="round" stroke-linejoin="round">` +
    `<rect width="${width}" height="${height}" fill="#fff"/>${content.join('')}</svg>`
  );
}

/** Splits a list into the fewest parts of at most a size. The parts are about equally long. */
function split<T>(items: T[], size: number): T[][] {
  const count = Math.ceil(items.length / size);
  const length = Math.ceil(items.length / count);
  return Array.from({ length: count }, (_, i) => items.slice(i * length, (i + 1) * length));
}

type Slot = Cell | 'space' | 'hyphen';

/** Wraps words. Only a word that is longer than a line is divided. */
function linesOf(words: Cell[][], columns: number): Slot[][] {
  const lines: Slot[][] = [];
  for (const word of words) {
    const last = lines.at(-1);
    if (last && last.length + 1 + word.length <= columns) {
      last.push('space', ...word);
      continue;
    }

    const parts = word.length > columns ? split(word, columns - 1) : [word];
    lines.push(...parts.map((part, i): Slot[] => (i < parts.length - 1 ? [...part, 'hyphen'] : [...part])));
  }
  return lines;
}

interface Layout {
  cellWidth?: number;
  rightToLeft?: boolean;
  /** Whether each sign has a box below it, for a pencil. */
  boxes?: boolean;
  key?: Required<Cell>[];
}

/** Draws words in centered lines, and the key below them. */
export function drawWords(words: Cell[][], { cellWidth = 28, rightToLeft, boxes = true, key = [] }: Layout): string {
  const columns = Math.floor(LINE_WIDTH / cellWidth);
  const xOf = (i: number, count: number) => WIDTH / 2 + (i - (count - 1) / 2) * cellWidth * (rightToLeft ? -1 : 1);
  function draw(slot: Exclude<Slot, 'space'>): string {
    if (slot === 'hyphen') return drawBelow('-', boxes ? 35 : 5);
    return (
      slot.drawing + (boxes ? drawBox(cellWidth - 4, 15, 28) : '') + (slot.letter ? drawBelow(slot.letter, 35) : '')
    );
  }

  const content: string[] = [];
  let top = MARGIN;
  for (const line of linesOf(words, columns)) {
    content.push(...line.map((slot, i) => (slot === 'space' ? '' : drawAt(xOf(i, line.length), top + 24, draw(slot)))));
    top += boxes ? 72 : 48;
  }

  const rows = split(key, columns);
  if (rows.length > 0) top += 2 * MARGIN;
  for (const row of rows) {
    const box = drawBox(cellWidth, -14, KEY_ROW_HEIGHT - 6, '#f3f3ee');
    for (const [i, { drawing, letter }] of row.entries()) {
      content.push(drawAt(xOf(i, rows[0]!.length), top + 14, box + drawing + drawBelow(letter, 28)));
    }
    top += KEY_ROW_HEIGHT;
  }
  return picture(WIDTH, top + MARGIN, content);
}

/** Draws a grid of letters. It has no margin, because the player app divides the whole picture into cells. */
export function drawGrid(rows: string[][]): string {
  const box = drawBox(GRID_CELL, -GRID_CELL / 2, GRID_CELL);
  const cells = rows.flatMap((row, y) =>
    row.map((letter, x) => drawAt((x + 0.5) * GRID_CELL, (y + 0.5) * GRID_CELL, box + drawLetter(letter))),
  );
  return picture(rows[0]!.length * GRID_CELL, rows.length * GRID_CELL, cells);
}
