/** Lets players mark the cells of a picture whose title is its columns and rows, such as "6×6" for a word search. */

import './grid.css';

/** The marked cells of each picture, by its description, which spells the grid. They last until a reload. */
const marks = new Map<string, Set<number>>();

/** Replaces the button that would enlarge a picture with a button for each cell. */
export function addCells(picture: HTMLImageElement) {
  const [, columns, rows] = /^([2-9])×([2-9])$/.exec(picture.title)?.map(Number) ?? [];
  const enlarge = picture.closest('button');
  if (!columns || !rows || !enlarge) return;

  const key = picture.alt || picture.src;
  const marked = marks.get(key) ?? new Set();
  marks.set(key, marked);

  const cells = document.createElement('span');
  cells.dir = 'ltr';
  cells.style.gridTemplateColumns = `repeat(${columns}, 1fr)`;
  for (let i = 0; i < columns * rows; i++) {
    const cell = cells.appendChild(document.createElement('button'));
    cell.type = 'button';
    cell.setAttribute('aria-label', `${Math.floor(i / columns) + 1}, ${(i % columns) + 1}`);
    cell.setAttribute('aria-pressed', String(marked.has(i)));
    cell.onclick = () => {
      if (!marked.delete(i)) marked.add(i);
      cell.setAttribute('aria-pressed', String(marked.has(i)));
    };
  }

  const frame = document.createElement('span');
  frame.className = 'markdown-grid';
  enlarge.replaceWith(frame);
  frame.append(picture, cells);
}
