import { expect, test } from 'vitest';
import type { Hunt, Team } from '../data';
import { applyStandings } from '../data/changes';
import { finalStatus, placeRules, timesOf } from './standing';

const race = { place_requires: 'finish', clock: { late_penalty: { max: '30m0s' } } } as Hunt;
const team = (fields: Partial<Team> = {}) => ({ kind: 'normal', clock: { state: 'over' }, ...fields }) as Team;

test('the times that rank come first, and one that does not rank is left out', () => {
  const row = { elapsed: '1h0m0s', solve_time: '0s', time_to_last_score: '8m45s', finished_at: '2030-01-01T10:00:00Z' };
  expect(timesOf({ ranking: ['solves', 'solve_time', 'last_score'] }, row)).toEqual([
    ['solve_time', '0:00'],
    ['last_score', '8:45'],
    ['elapsed', '1:00:00'],
  ]);
  expect(timesOf({ ranking: ['points', 'last_score'] }, {})).toEqual([]);
});

test('equal times are listed once', () => {
  const hunt = { ranking: ['points', 'last_score', 'last_solve'] };
  const row = { time_to_last_score: '46.2s', time_to_last_solve: '46.9s' };
  expect(timesOf(hunt, row)).toEqual([['last_score', '0:46']]);
  expect(timesOf(hunt, { ...row, elapsed: '46.9s' })).toEqual([['elapsed', '0:46']]);
});

test('a team is told what a place needs until it has finished or lost it', () => {
  expect(placeRules(race, team())).toMatch(/reaches the finish.*more than 30.min late/);
  expect(placeRules(race, team({ finished_at: 'noon' }))).toBe('');
  expect(placeRules(race, team({ place_status: 'guest' }))).toContain('guest');
  expect(placeRules({} as Hunt, team())).toBe('');
});

test('a team whose time is over without a finish is promised no place', () => {
  expect(finalStatus(race, team())).toBe('not_finished');
  expect(finalStatus(race, team({ finished_at: 'noon' }))).toBeUndefined();
  expect(finalStatus({} as Hunt, team())).toBeUndefined();
});

test('a pushed rank of 0 is no rank', () => {
  const rows = [{ team: 'a', rank: 1, name: 'A', score: 1, solves: 1 }];
  const changes = { watch: { size: 1 }, frozen: false, truncated: false, teams: ['a'], ranks: [0], rows };
  expect(applyStandings(undefined, changes).rows[0]!.rank).toBeUndefined();
});
