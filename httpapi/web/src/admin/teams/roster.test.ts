import { expect, test } from 'vitest';
import { dayOfStarts, entriesOf, isMonthFirst, parseLimit, parseRoster, parseStart, teamId } from './roster';

const day = { day: new Date(2030, 4, 1).getTime(), monthFirst: false };
const read = (text: string) => entriesOf(parseRoster(text), {}, day);

test.each([
  ['a name on each line', 'Owls\r\n\r\nSalt, Pepper\n', ['Owls', 'Salt, Pepper']],
  ['cells without a header', 'Owls\t5a\tAda\nFoxes\t\t\n', ['Owls|5a', 'Foxes']],
  ['a header in any order', 'Class\tMembers\tTeam\n5a\tAda\tOwls', ['Owls|5a']],
  ['commas under a header', '\ufeffname,division\n"Salt, ""Pepper""",5a', ['Salt, "Pepper"|5a']],
  ['semicolons under a header', 'Team name;Group\nA, B;5a', ['A, B|5a']],
  ['a line break in a cell', '"Night\nOwls"\t5a\nFoxes', ['Night Owls|5a', 'Foxes']],
  ['quotes that are part of a name', '"A" Team\n"Unclosed\nFoxes', ['"A" Team', '"Unclosed', 'Foxes']],
  ['nothing', ' \n\t\n', []],
])('reads %s', (_, text, want) => {
  expect(read(text).map(({ team }) => [team.name, team.division].filter(Boolean).join('|'))).toEqual(want);
});

test('reports problems by line', () => {
  const entries = read('team\tname\tstart\tlimit\na\t"A\nA"\n\na\tB\nC!\tC\nd\t\t9:00\ne\tE\t25:00\nf\tF\t\tsoon\n');
  expect(entries.map(({ line, problem }) => `${line} ${problem}`)).toEqual([
    '2 undefined',
    '5 repeated',
    '6 bad_id',
    '7 no_name',
    '8 bad_start',
    '9 bad_limit',
  ]);
});

test('derives valid ids that differ if the names do', () => {
  expect([teamId('Night Owls'), teamId('Team 1', '5a')]).toEqual(['night-owls', '5a-team-1']);
  const names = ['Owls', 'Owls!', 'Öwls', '灯台', '灯', '🦉', '🦊', 'x'.repeat(199) + 'a', 'x'.repeat(199) + 'b'];
  const ids = names.map((name) => teamId(name));
  expect(new Set(ids).size).toBe(names.length);
  for (const id of ids) expect(id).toMatch(/^[a-z0-9][a-z0-9._-]{0,63}$/);
});

test('reads starts and limits', () => {
  expect(parseStart('9:05', day)).toBe(new Date(2030, 4, 1, 9, 5).toJSON());
  expect(parseStart('12:30:10 AM', day)).toBe(new Date(2030, 4, 1, 0, 30, 10).toJSON());
  expect(parseStart('2031-01-02 1:00 pm', day)).toBe(new Date(2031, 0, 2, 13).toJSON());
  expect(parseStart('2031-01-02T10:00:00+02:00', day)).toBe('2031-01-02T08:00:00.000Z');
  for (const bad of ['2031-02-30 10:00', '1/13/2031 10:00', 'Monday 10:00', '13:00 pm', '10'])
    expect(parseStart(bad, day)).toBe(undefined);
  expect(['90', '1:30', '1h 30m', '45 min', '0', '-5'].map(parseLimit)).toEqual([
    '90m',
    '1h30m0s',
    '1h30m',
    '45m',
    undefined,
    undefined,
  ]);
});

test.each([
  ['de-DE', '27.12.2026 14:10', '2026-12-27T13:10'],
  ['en-US', '3.4.2026, 14:10', '2026-04-03T12:10'],
  ['en-US', '3/4/26 2:10 PM', '2026-03-04T13:10'],
  ['en-GB', '3/4/2026 14:10', '2026-04-03T12:10'],
  ['nl-NL', '03-04-2026 14:10', '2026-04-03T12:10'],
  ['cs-CZ', '3. 4. 2026 14:10', '2026-04-03T12:10'],
  ['ja-JP', '2026/04/03 14:10', '2026-04-03T12:10'],
  ['en-US', '14:10', '2026-04-04T12:10'],
])('in %s, %s in Berlin is %s in UTC', (locale, text, utc) => {
  const calendar = { day: Date.parse('2026-04-03T23:00Z'), zone: 'Europe/Berlin', monthFirst: isMonthFirst(locale) };
  expect(parseStart(text, calendar)).toBe(`${utc}:00.000Z`);
});

test.each([
  ['00:10', '2026-03-20T12:00Z', '2026-03-28T23:10'],
  ['03:10', '2026-03-20T12:00Z', '2026-03-29T01:10'], // the clocks have gone forward
  ['23:40', '2026-03-20T12:00Z', '2026-03-28T22:40'],
  ['23:10', '2026-03-20T12:00Z', '2026-03-28T22:10'],
  ['23:40', '2026-03-28T23:05Z', '2026-03-28T22:40'],
  ['00:10', '2026-03-28T23:05Z', '2026-03-28T23:10'],
  ['15:00', '2026-04-02T08:00Z', '2026-04-02T13:00'],
  ['28.3.2026 00:10', '2026-03-20T12:00Z', '2026-03-27T23:10'],
])('in a hunt that starts at 23:30 in Berlin, %s pasted at %s is %s in UTC', (text, now, utc) => {
  const day = dayOfStarts({ starts_at: '2026-03-28T23:30:00+01:00' }, Date.parse(now));
  expect(parseStart(text, { day, zone: 'Europe/Berlin', monthFirst: false })).toBe(`${utc}:00.000Z`);
});

test.each([
  ['60:00', '60m00s'],
  ['90:30', '90m30s'],
  ['6:00', '6h00m0s'],
  ['24:00:00', '24h00m00s'],
  ['48h', '48h'],
  ['45:00', 'unclear_limit'],
  ['24:00', 'unclear_limit'],
  ['60:00:00', 'unclear_limit'],
])('a limit of %s is %s', (text, want) => {
  const [entry] = read(`name\tlimit\nOwls\t${text}`);
  expect(entry!.problem ?? entry!.team.time_limit).toBe(want);
});

test('declared divisions are found by id or title', () => {
  const divisions = [{ id: 'u12', title: 'Under 12', limit: '1h' }];
  const hunt = { divisions, document: { id: 'h', divisions } };
  const entries = entriesOf(parseRoster('A\tunder 12\nB\tU12\nC\tAdults\nD'), hunt, day);
  expect(entries.map(({ team, problem }) => problem ?? team.id)).toEqual([
    'u12-a',
    'u12-b',
    'bad_division',
    'no_division',
  ]);
});
