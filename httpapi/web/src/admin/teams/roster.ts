/** Reads a list of teams that was pasted from a spreadsheet or typed. */

import type { Hunt, Schemas } from '../../data/model';
import { fromLocalTime, toLocalTime } from '../../i18n/zone';
import { findCategories } from './categories';
import { findDivision, needsDivision } from './divisions';

export const fields = ['name', 'division', 'categories', 'starts_at', 'time_limit', 'id', 'ignore'] as const;
export type RosterField = (typeof fields)[number];

export interface Roster {
  /** The meaning of each column, by the header or by default. */
  columns: RosterField[];
  rows: { line: number; cells: string[] }[];
}

export interface Entry {
  line: number;
  cells: string[];
  team: Schemas['NewTeam'] & { id: string };
  problem?:
    | 'no_name'
    | 'bad_id'
    | 'no_division'
    | 'bad_division'
    | 'bad_category'
    | 'bad_start'
    | 'bad_limit'
    | 'unclear_limit'
    | 'repeated';
}

const headers: [RegExp, RosterField][] = [
  [/^(team[ _]?)?names?$/, 'name'],
  [/^(team[ _]?)?id$/, 'id'],
  [/^(division|class|category|group)$/, 'division'],
  [/^categories$/, 'categories'],
  [/^(start|starts_at|start[ _]time)$/, 'starts_at'],
  [/^(time[ _])?limit$/, 'time_limit'],
];

/** Returns the columns that a row names, if it is a header. Beside "name", "team" is the id, as in the command line. */
function headerOf(cells: string[]): RosterField[] | undefined {
  const titles = cells.map((cell) => cell.toLowerCase());
  const columns = titles.map((title) => headers.find(([pattern]) => pattern.test(title))?.[1] ?? 'ignore');
  const team = titles.findIndex((title) => /^teams?$/.test(title));
  if (team >= 0 && !columns.includes('name')) columns[team] = 'name';
  else if (team >= 0 && !columns.includes('id')) columns[team] = 'id';
  if (!columns.includes('name')) return undefined;
  return columns.map((field, i) => (columns.indexOf(field) === i ? field : 'ignore'));
}

/** Splits text into rows that are not blank. Quotes are those of RFC 4180, but only around a whole cell. */
function split(text: string, delimiter: string): Roster['rows'] {
  const cell = new RegExp(`(?:"((?:[^"]|"")*)"|([^${delimiter}\\n]*))(${delimiter}|\\n|$)`, 'y');
  const rows: Roster['rows'] = [];
  for (let line = 1; cell.lastIndex < text.length;) {
    const row = { line, cells: [] as string[] };
    for (let end = delimiter; end === delimiter;) {
      const [whole, quoted, bare = '', terminator = ''] = cell.exec(text)!;
      row.cells.push((quoted?.replaceAll('""', '"') ?? bare).replace(/\s+/g, ' ').trim());
      line += whole.split('\n').length - 1;
      end = terminator;
    }
    while (row.cells.at(-1) === '') row.cells.pop();
    if (row.cells.length > 0) rows.push(row);
  }
  return rows;
}

/** Spreadsheets separate cells with tabs. Names may contain commas, so those separate only under a header. */
export function parseRoster(pasted: string): Roster {
  const text = pasted.replace(/^\ufeff/, '').replace(/\r\n?/g, '\n');
  const first = /\S.*/.exec(text)?.[0] ?? '';
  const named = (delimiter: string) => first.includes(delimiter) && headerOf(split(first, delimiter)[0]?.cells ?? []);
  const rows = split(text, [',', ';'].find(named) ?? '\t');
  const header = headerOf(rows[0]?.cells ?? []);
  const known = header ?? ['name', 'division'];
  const width = rows.reduce((most, { cells }) => Math.max(most, cells.length), 0);
  return {
    columns: Array.from({ length: width }, (_, i) => known[i] ?? 'ignore'),
    rows: header ? rows.slice(1) : rows,
  };
}

/** 64-bit FNV-1a, over code points. */
function hash(text: string): string {
  let h = 0xcbf29ce484222325n;
  for (const character of text) h = BigInt.asUintN(64, (h ^ BigInt(character.codePointAt(0)!)) * 0x100000001b3n);
  return h.toString(36).padStart(8, '0').slice(-8);
}

/**
 * Returns a readable id that depends only on the name and the division, so that a list can be pasted twice. A hash tells
 * apart names that differ in what an id cannot contain.
 */
export function teamId(name: string, division = ''): string {
  const whole = `${division} ${name}`.trim().normalize('NFC').toLowerCase();
  const words =
    whole
      .normalize('NFKD')
      .replace(/[\p{M}'’]/gu, '')
      .match(/[a-z0-9]+/g) ?? [];
  const slug = words.join('-').slice(0, 48);
  return slug.replaceAll('-', ' ') === whole ? slug : `${slug || 'team'}-${hash(whole)}`;
}

/** How the starts of a list are read. */
export interface Calendar {
  /** A start without a date is on the day of this time, in milliseconds, or on the next; see parseStart. */
  day: number;
  /** The zone of a start without an offset. The default is the browser's. */
  zone?: string;
  /** Whether 1/2/2030 is in January. */
  monthFirst: boolean;
}

const HALF_DAY = 12 * 3_600_000;

/** Returns Calendar.day for a hunt. One that began last night is still on that day, also after midnight. */
export function dayOfStarts(hunt: Pick<Hunt, 'starts_at'>, now: number): number {
  const start = Date.parse(hunt.starts_at ?? '');
  return start > now - HALF_DAY ? start : now;
}

/** Reports whether a locale writes the month before the day. The default is the browser's. */
export function isMonthFirst(locale?: string): boolean {
  const types = new Intl.DateTimeFormat(locale).formatToParts().map(({ type }) => type);
  return types.indexOf('month') < types.indexOf('day');
}

const pad = (n: number | string) => String(n).padStart(2, '0');

/** Returns a date as YYYY-MM-DD. No locale writes the month first with dots, so those always follow the day. */
function parseDate(text: string, monthFirst: boolean): string | undefined {
  const [, first = '', separator, second = '', third = ''] = /^(\d+)([./-]) ?(\d+)\2 ?(\d+)\.?$/.exec(text) ?? [];
  const leading = monthFirst && separator !== '.' ? [first, second] : [second, first];
  const [year = '', ...rest] = first.length === 4 ? [first, second, third] : [third, ...leading];
  const date = [year.length === 2 ? `20${year}` : year, ...rest.map(pad)].join('-');
  // Date accepts February 30, and moves it to March.
  return new Date(date).toJSON()?.slice(0, 10) === date ? date : undefined;
}

/** Reads a time such as "10:30", after an optional date such as 2030-05-01, 1.5.2030 or 5/1/30. */
export function parseStart(text: string, { day, zone, monthFirst }: Calendar): string | undefined {
  const [, date, hour, minute, second = '0', half = '', offset] =
    /^(?:(.{6,14}?)(?:T|,? ))?(\d\d?):(\d\d)(?::(\d\d)(?:\.\d+)?)? ?([ap]m)?(Z|[+-]\d\d:\d\d)?$/i.exec(text) ?? [];
  const h = half ? (Number(hour) % 12) + (/p/i.test(half) ? 12 : 0) : Number(hour);
  if (!(Number(hour) <= (half ? 12 : 23)) || Number(minute) > 59 || Number(second) > 59) return undefined;
  const on = (ymd: string) => {
    const local = `${ymd}T${pad(h)}:${minute}:${pad(second)}`;
    return new Date(offset ? local + offset.toUpperCase() : fromLocalTime(local, zone)).toJSON() ?? undefined;
  };
  if (date) {
    const ymd = parseDate(date, monthFirst);
    return ymd && on(ymd);
  }

  // In a hunt that starts at 23:30, 00:10 is on the next day. 23:10 is more likely a mistake, which the preview marks.
  const today = toLocalTime(day, zone).slice(0, 10);
  const tomorrow = new Date(Date.parse(today) + 2 * HALF_DAY).toJSON().slice(0, 10);
  return Date.parse(on(today)) < day - HALF_DAY ? on(tomorrow) : on(today);
}

/**
 * Reports whether a limit with colons could be in minutes or in hours, as 45:00 and 24:00 could. A spreadsheet takes a
 * typed 60:00 for hours and shows it as 60:00:00, so that is unclear too.
 */
function isUnclearLimit(text: string): boolean {
  const [, first, seconds] = /^(\d+):[0-5]\d(:00)?$/.exec(text.replaceAll(' ', '')) ?? [];
  return seconds ? Number(first) > 24 : Number(first) >= 10 && Number(first) < 60;
}

/** Reads minutes, "1:30" as hours and minutes, "60:00" as minutes and seconds, or a duration such as "1h30m". */
export function parseLimit(text: string): string | undefined {
  if (isUnclearLimit(text)) return undefined;
  const compact = text
    .replaceAll(' ', '')
    .replace(/,(?=\d\d?$)/, '.')
    .replace(/min$/, 'm');
  const [, first, second, third] = /^(\d+):([0-5]\d)(?::([0-5]\d))?$/.exec(compact) ?? [];
  if (!/[1-9]/.test(compact)) return undefined;
  if (first && !third && Number(first) >= 60) return `${first}m${second}s`;
  if (first) return `${first}h${second}m${third ?? 0}s`;
  if (/^\d+(\.\d+)?$/.test(compact)) return `${compact}m`;
  return /^(\d+(\.\d+)?[hms])+$/.test(compact) ? compact : undefined;
}

/** Returns a team for each row. A declared division or category is named by its id or its title. */
export function entriesOf(
  { columns, rows }: Roster,
  hunt: Pick<Hunt, 'divisions' | 'categories' | 'document'>,
  calendar: Calendar,
): Entry[] {
  const ids = new Set<string>();
  return rows.map(({ line, cells }, i) => {
    const cell = (field: RosterField) => cells[columns.indexOf(field)] || undefined;
    const [name = '', named, start, limit] = (['name', 'division', 'starts_at', 'time_limit'] as const).map(cell);
    const division = named && findDivision(hunt, named);
    const listed = cell('categories');
    const categories = listed ? findCategories(hunt, listed) : undefined;
    const id = cell('id') ?? teamId(name, division);
    const times = { starts_at: start && parseStart(start, calendar), time_limit: limit && parseLimit(limit) };
    const entry: Entry = { line, cells, team: { id, name, division, categories, position: i + 1, ...times } };
    if (!name) entry.problem = 'no_name';
    else if (!/^[a-z0-9][a-z0-9._-]{0,63}$/.test(id)) entry.problem = 'bad_id';
    else if (named && !division) entry.problem = 'bad_division';
    else if (!division && needsDivision(hunt)) entry.problem = 'no_division';
    else if (listed && !categories) entry.problem = 'bad_category';
    else if (start && !times.starts_at) entry.problem = 'bad_start';
    else if (limit && !times.time_limit) entry.problem = isUnclearLimit(limit) ? 'unclear_limit' : 'bad_limit';
    else if (ids.has(id)) entry.problem = 'repeated';
    ids.add(id);
    return entry;
  });
}
