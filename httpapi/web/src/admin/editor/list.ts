/** The list from which a new hunt is made: a task and its answers in each row. */

import { editor as catalog } from '../../i18n/console';
import { toMarkdown } from '../data/typed';
import { newId } from './items';
import type { Json, JsonObject } from './json';
import { linkIn, parsePoint, stationKinds, type Point } from './places';

export interface Row {
  task: string;
  /** Alternatives are separated by semicolons. */
  answer: string;
}

export const DEFAULT_POINTS = 10;

/** The number or the bullet of a list item. A number of four digits is more likely a year. */
const ITEM = /^\s*(?:\d{1,3}[.)]|[-*•–])\s+/;
/** What can only stand between a task and its answer. A dash or a colon is as likely to be a part of the task. */
const SEPARATOR = /\t+|\s+(?:\||->|=>|→)\s+|(?<=[?？؟])\s+[=–—-]\s+|\s+=\s+(?=[^=]*$)/;

/** Reports whether a pasted text has more columns than a task and an answer. Only the importer may interpret those. */
export function isTable(text: string): boolean {
  return text.split('\n').some((line) => line.replace(ITEM, '').trim().split(/\t+/).length > 2);
}

/**
 * Splits a pasted text into rows. A line is a row, unless the text marks where its items begin, by numbers or by empty
 * lines. An item can then have several lines, as a poem does.
 */
export function parseList(text: string): Row[] {
  const lines = text.replace(/\r\n?/g, '\n').trim().split('\n');
  const numbered = ITEM.test(lines[0]!);
  const spaced = lines.some((line) => !line.trim());

  const items: string[][] = [];
  for (const [i, line] of lines.entries()) {
    if (!line.trim()) continue;
    const previous = lines[i - 1] ?? '';
    const begins = numbered ? ITEM.test(line) : !spaced || !previous.trim() || SEPARATOR.test(previous);
    if (begins) items.push([]);
    items.at(-1)!.push(begins && numbered ? line.replace(ITEM, '') : line);
  }
  return items.map(rowOf);
}

/** Two coordinates with at least four decimals, or degrees with a hemisphere or with minutes. */
const POSITION = /\d[.,]\d{4}.*\d[.,]\d{4}|[°º˚].*[NSEW'′’]/i;

/** Returns the place that an answer names. "3, 4", "1,000" and "90°; 90" could be positions too, but rarely are. */
export function placeIn(answer: string): Point | undefined {
  return linkIn(answer) || POSITION.test(answer) ? parsePoint(answer) : undefined;
}

/** The answer is at the end of an item's last line. */
function rowOf(lines: string[]): Row {
  const last = lines.at(-1)!;
  const row = (end: number, answer: string) => ({
    task: [...lines.slice(0, -1), last.slice(0, end)].join('\n').trim(),
    answer,
  });

  // In "2 + 2 = ? | 4", the equals sign belongs to the task.
  const found = [...last.matchAll(new RegExp(SEPARATOR, 'g'))];
  const separator = found.find(([text]) => text.trim() !== '=') ?? found[0];
  const answer = separator ? last.slice(separator.index + separator[0].length).trim() : '';
  if (separator && /[\p{L}\p{N}]/u.test(answer) && !answer.endsWith('?')) return row(separator.index, answer);

  // A place cannot be mistaken for a part of the task, so a space is enough before it.
  for (const word of last.matchAll(/(?:^|[:,]?\s+(?:[–—-]\s+)?)(?=\S)/g)) {
    const rest = last.slice(word.index + word[0].length).trim();
    const beginsWithPlace = !linkIn(rest) || /^(https?|geo):/i.test(rest);
    if (beginsWithPlace && placeIn(rest)) return row(word.index, rest);
  }
  return row(last.length, '');
}

export const isEmpty = ({ task, answer }: Row) => !task.trim() && !answer.trim();

/**
 * Returns the clues of a list. A row without an answer gets `fallback`. The titles are only numbers, because other
 * teams can read them on the big screen. With `withPlaces`, an answer that names a place makes a station there.
 */
export function cluesOf(rows: Row[], fallback: Json, withPlaces = false): JsonObject[] {
  return rows
    .filter((row) => !isEmpty(row))
    .map(({ task, answer }, i) => {
      const answers = [...new Set(answer.split(';').flatMap((each) => each.trim() || []))];
      const place = withPlaces ? placeIn(answer) : undefined;
      return {
        id: newId('clue'),
        title: catalog.outline.newClue({ n: i + 1 }),
        prompt: toMarkdown(task) || undefined,
        points: DEFAULT_POINTS,
        answers: answers.length > 0 ? answers : [fallback],
        ...(place && { location: { ...place }, answers: stationKinds.visit(place) }),
      };
    });
}
