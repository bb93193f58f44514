import { expect, test } from 'vitest';
import type { Team } from '../../data/model';
import { canBePlanned, MINUTE, planStarts, shiftFor, startProblem, timestamp } from './starts';

test('a plan starts groups of teams at intervals', () => {
  expect(planStarts([...'abcde'], { first: 100, size: 2, interval: 5 })).toEqual([
    { at: 100, teams: ['a', 'b'] },
    { at: 105, teams: ['c', 'd'] },
    { at: 110, teams: ['e'] },
  ]);
  expect(planStarts([], { first: 100, size: 2, interval: 5 })).toEqual([]);
});

test.each([
  ['a postponed hunt', { from: 60, to: 90 }, 65, 30],
  ['an early start', { from: 60, to: 20.5, opensAt: 20.5 }, 60, -39],
  ['a draft without a start that is opened late', { from: NaN, to: 53.4, opensAt: 53.4 }, 33, 21],
  ['a draft that is opened after its start', { from: 30, to: 54, opensAt: 54 }, 33, 24],
  ['a draft whose teams start before it', { from: 54, to: 54, opensAt: 54 }, 33, 21],
  ['a draft that is opened before the first team starts', { from: NaN, to: 20, opensAt: 20 }, 33, 0],
  ['a first start of the hunt, after the teams’', { from: NaN, to: 60 }, 45, 15],
  ['a start that is removed', { from: 60, to: NaN }, 60, 0],
  ['a start that is a few seconds early', { from: 60, to: 59.9, opensAt: 59.9 }, 60, 0],
])('the shift for %s', (_, minutes, first, want) => {
  const { from, to, opensAt = -Infinity } = minutes as { from: number; to: number; opensAt?: number };
  const move = { from: from * MINUTE, to: to * MINUTE, opensAt: opensAt * MINUTE };
  expect(shiftFor(move, first * MINUTE)).toBe(want * MINUTE);
});

test('a start outside the hunt or in the past is reported', () => {
  const hunt = { starts_at: timestamp(10 * MINUTE), ends_at: timestamp(60 * MINUTE) };
  const problems = [9, 10, 20, 59, 60].map((minute) => startProblem(minute * MINUTE, hunt, 20 * MINUTE));
  expect(problems).toEqual(['early', 'past', undefined, undefined, 'late']);
  expect(startProblem(MINUTE, {}, 0)).toBe(undefined);
});

test('a plan leaves out the teams that are under way', () => {
  const team = { kind: 'normal', status: 'active', solves: 0, starts_at: timestamp(5) } as Team;
  expect(canBePlanned(team, { state: 'open' }, 10)).toBe(false);
  expect(canBePlanned(team, { state: 'open' }, 4)).toBe(true);
  expect(canBePlanned(team, { state: 'draft' }, 10)).toBe(true);
  expect(canBePlanned(team, { state: 'open', starts_at: timestamp(20) }, 10)).toBe(true);
  expect(canBePlanned({ ...team, solves: 1 }, { state: 'draft' }, 10)).toBe(false);
  expect(canBePlanned({ ...team, kind: 'test' }, { state: 'draft' }, 10)).toBe(false);
});
