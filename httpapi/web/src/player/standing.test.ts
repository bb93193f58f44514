import { expect, test } from 'vitest';
import { applyStandings } from '../data/changes';
import type { Hunt, Team } from './data';
import { finalStatus, placeRules } from './standing';

const race = { place_requires: 'finish', clock: { late_penalty: { max: '30m0s' } } } as Hunt;
const team = (fields: Partial<Team> = {}) => ({ kind: 'normal', clock: { state: 'over' }, ...fields }) as Team;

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
