/**
 * The rows of a new hunt. A row that was pasted can be changed in two places: in the text, and in the row itself. When
 * the text is read again, each row takes what the text now says, except for what was corrected in the row.
 */

import type { Schemas } from '../../data/model';
import { equal, type Value } from './json';
import { isAboutPlace } from './review';

export type ImportRow = Schemas['ImportRow'];

export interface Row {
  key: number;
  /** What is sent to the server. */
  fields: ImportRow;
  /** The key of the pasted text or the file that the row is from. A typed row has none. */
  origin?: number;
  /** What its origin said when it was last read. Wherever `fields` differ from it, the row was corrected. */
  read?: ImportRow;
  /** The row is not shown. It is kept so that it stays out when its origin is read again. */
  isRemoved?: boolean;
  /** After the row was corrected, the text changed in the same place, or lost the row. */
  conflict?: 'changed' | 'gone';
}

/** Rows outlast a reload, so keys must not begin again at 0. */
let lastKey = Date.now();

export const newKey = () => ++lastKey;

export const newRow = (fields: ImportRow = { task: '' }): Row => ({ key: newKey(), fields });

export const hasAnswer = ({ answers = [], options = [] }: ImportRow) =>
  [...answers, ...options].some((text) => text.trim());

export const isEmpty = ({ fields }: Row) => !fields.task.trim() && !hasAnswer(fields) && !fields.other;

export const isChoice = (kind?: string) => kind === 'choice' || kind === 'checkbox';

/** Reports whether a row is a choice that lacks its right option, or options that differ. */
export const isBrokenChoice = ({ review }: ImportRow) => review === 'no_key' || review === 'bad_options';

/** Reports whether a row is marked because it lacks what its kind needs. With another kind, it may lack nothing. */
export const isIncomplete = (row: ImportRow) =>
  isBrokenChoice(row) || row.review === 'no_answer' || row.review === 'no_place';

/** A list ends with an empty row, in which the next clue is typed or pasted. */
export function withEmptyRow(rows: Row[]): Row[] {
  const last = rows.at(-1);
  return last && !last.origin && isEmpty(last) ? rows : [...rows, newRow()];
}

/**
 * A corrected row is checked again. A guessed pin stays a guess, however, if only the task is changed, and so does a
 * guessed answer if the row only gets another way to enter it.
 */
export function corrected(row: Row, changes: Partial<ImportRow>): Row {
  const { review } = row.fields;
  const keepsAnswer = !('answers' in changes) && (changes.kind === 'text' || isChoice(changes.kind));
  const keepsMark = ('task' in changes && isAboutPlace(review)) || (keepsAnswer && review === 'guessed_answer');
  const unmarked = keepsMark ? {} : { review: undefined, unsure: undefined, checked: undefined };
  return { ...row, fields: { ...row.fields, ...unmarked, ...changes } };
}

/** The parts of a row that the organizer can correct. */
const PARTS = ['task', 'answers', 'options', 'kind'] as const;

const differences = (a: ImportRow, b: ImportRow) => PARTS.filter((part) => !equal(a[part] as Value, b[part] as Value));

export const isCorrected = ({ fields, read }: Row) => !!read && differences(fields, read).length > 0;

/** Reports whether one task could be an edit of the other: they share at least half of the longer, at its ends. */
function isSimilar(a: string, b: string): boolean {
  const shorter = Math.min(a.length, b.length);
  let [start, end] = [0, 0];
  while (start < shorter && a[start] === b[start]) start++;
  while (start + end < shorter && a.at(-1 - end) === b.at(-1 - end)) end++;
  return 2 * (start + end) >= Math.max(a.length, b.length);
}

/**
 * Finds each row in a new reading of its text, and returns its index there. Line numbers do not help, because an
 * inserted line changes them. A removed row needs the same task, or it could hide a new row that only resembles it.
 */
function findAgain(rows: Row[], reading: ImportRow[]): Map<Row, number> {
  const tests: ((before: ImportRow, now: ImportRow, row: Row) => boolean)[] = [
    (before, now) => before.task === now.task && differences(before, now).length === 0,
    (before, now) => before.task === now.task,
    (before, now, row) => !row.isRemoved && isSimilar(before.task, now.task),
  ];

  const found = new Map<Row, number>();
  const unclaimed = new Set(reading.keys());
  for (const matches of tests) {
    for (const row of rows.filter((row) => row.read && !found.has(row))) {
      const index = [...unclaimed].find((i) => matches(row.read!, reading[i]!, row));
      if (index === undefined) continue;
      found.set(row, index);
      unclaimed.delete(index);
    }
  }
  return found;
}

/** Returns a row with what its text says now, and with its own corrections. */
function following(row: Row, now: ImportRow): Row {
  const own = differences(row.fields, row.read!);
  const changed = differences(row.read!, now);

  // "It is right" applies only to what the organizer has seen.
  const { review, unsure, checked } = row.fields;
  const marks = changed.length === 0 && (own.length > 0 || checked) ? { review, unsure, checked } : {};
  const fields = { ...now, ...marks, ...Object.fromEntries(own.map((part) => [part, row.fields[part]])) };

  const overrules = differences(fields, now).some((part) => row.conflict === 'changed' || changed.includes(part));
  return { ...row, fields, read: now, conflict: overrules ? 'changed' : undefined };
}

/** Replaces the rows of a text or a file with those of its latest reading. No correction is lost. */
export function withReading(rows: Row[], origin: number, reading: ImportRow[]): Row[] {
  const before = rows.filter((row) => row.origin === origin);
  const found = findAgain(before, reading);

  // A row that the text has lost stays behind its former neighbor, if the organizer has worked on it.
  const placed = reading.map((read, at) => ({ at, row: { ...newRow(read), origin, read } as Row }));
  let last = -1;
  for (const row of before) {
    const at = found.get(row);
    if (at !== undefined) placed[(last = at)]!.row = following(row, reading[at]!);
    else if (row.isRemoved || isCorrected(row)) placed.push({ at: last + 0.5, row: { ...row, conflict: 'gone' } });
  }
  const own = placed.sort((a, b) => a.at - b.at).map(({ row }) => row);

  // The row into which one line was pasted has the focus, and keeps it.
  if (before.length === 1 && own[0] && !own.some(({ key }) => key === before[0]!.key)) own[0].key = before[0]!.key;

  const others = rows.filter((row) => row.origin !== origin);
  const start = before[0] ? rows.indexOf(before[0]) : others.length - 1;
  return withEmptyRow([...others.slice(0, start), ...own, ...others.slice(start)]);
}
