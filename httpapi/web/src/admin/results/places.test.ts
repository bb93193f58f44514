import { expect, test } from 'vitest';
import type { Row, Team } from '../../data/model';
import { explain, resultsOf, showTime, unlistedOf, type Result } from './places';

const row = (name: string, fields: Partial<Row>): Row => ({ team: name, name, score: 100, solves: 2, ...fields });

function why(ranking: string, a: Partial<Row>, b: Partial<Row>, time_precision?: string): string {
  const rows = [row('A', { rank: 1, ...a }), row('B', { rank: 2, ...b })];
  return explain(rows, 0, { ranking: ranking.split(' '), time_precision }).replace(/\s/g, ' ');
}

test.each<[string, Partial<Row>, Partial<Row>, string]>([
  ['points last_score', {}, { score: 58 }, 'A is above B: it has more points, 100 against 58.'],
  [
    'points last_score',
    { time_to_last_score: '23s' },
    { time_to_last_score: '8m45s' },
    'A is above B: they are equal in points, and it made its last solve with points sooner after its start, 0:23 against 8:45.',
  ],
  [
    'points elapsed',
    { elapsed: '55m0.1s' },
    { elapsed: '55m0.35s' },
    'A is above B: they are equal in points, and it finished in less time, by 0.25 seconds.',
  ],
  ['elapsed points', { elapsed: '1h' }, { score: 200 }, 'A is above B: it finished, and B did not.'],
  ['solves points', { solves: 3 }, { score: 200 }, 'A is above B: it solved more clues, 3 against 2.'],
  [
    'solves solve_time',
    { solve_time: '25h1m' },
    { solve_time: '25h21m' },
    'A is above B: they are equal in clues solved, and its total time with penalties is lower, 25:01:00 against 25:21:00.',
  ],
  [
    'finish',
    { finished_at: '2030-01-01T10:00:00.100100Z' },
    { finished_at: '2030-01-01T10:00:00.100350Z' },
    'A is above B: it finished first, by 0.00025 seconds.',
  ],
  [
    'finish',
    { finished_at: '2030-01-01T10:10:00.1Z', penalty: '-10m' },
    { finished_at: '2030-01-01T10:00:00.35Z' },
    'A is above B: it finished first, by 0.25 seconds, with penalties and credits.',
  ],
  ['points elapsed', {}, { rank: 1 }, 'A and B share a place: they are equal in points and time to the finish.'],
  [
    'points',
    { score: 58 },
    { rank: undefined, status: 'not_finished' },
    'A is above B, which has no place because it did not finish.',
  ],
])('ranked by %s: %#', (ranking, a, b, sentence) => expect(why(ranking, a, b)).toBe(sentence));

test('finishes within the precision are equal', () => {
  const a = { finished_at: '2030-01-01T10:00:00.9Z' };
  const b = { finished_at: '2030-01-01T10:00:00.1Z', score: 1 };
  expect(why('finish points', a, b, '1s')).toContain('equal in finish, and it has more points');
});

test('the last of tied teams, and the last team', () => {
  const rows = [row('A', { rank: 1 }), row('B', { rank: 1 }), row('C', { rank: 3, score: 1 })];
  expect(explain(rows, 1, { ranking: ['points'] })).toMatch(/^B and A share a place/);
  expect(explain(rows, 2, { ranking: ['points'] })).toBe('No team is listed below C.');
});

test('a time is shown only if the team has it', () => {
  const shown = (fields: Partial<Row>) => showTime('solve_time', row('A', fields), { ranking: [] });
  const rows = [{ solve_time: '59m59.5s' }, { solve_time: '-5m' }, { solve_time: '0s', solves: 0 }, {}];
  expect(rows.map(shown)).toEqual(['59:59', '−5:00', undefined, undefined]);
});

test('every team has a rank or a status', () => {
  const idle = { score: 0, solves: 0 };
  const rows = [
    row('A', { rank: 1 }),
    row('B', { rank: 2, ...idle }),
    row('C', { rank: 3, score: -5, solves: 1 }),
    row('I', { rank: 4, score: -6, solves: 0 }),
    row('D', { status: 'over_time' }),
    row('E', { status: 'guest', ...idle }),
    row('H', { status: 'not_finished', ...idle }),
  ];
  const teams = [
    { name: 'A', kind: 'normal', status: 'active' },
    { name: 'F', kind: 'guest', status: 'disqualified' },
    { name: 'G', kind: 'test', status: 'active' },
  ] as Team[];
  const summary = ({ name, rank, status }: Result) => `${name} ${rank ?? status}`;
  expect([...resultsOf(rows), ...unlistedOf(teams)].map(summary)).toEqual([
    'A 1',
    'C 2',
    'D over_time',
    'B no_solves',
    'I no_solves',
    'E guest',
    'H not_finished',
    'F disqualified',
    'G test',
  ]);
});
