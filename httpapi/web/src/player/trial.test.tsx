/** The app of an organizer who plays as a test team. */

import { expect, test } from 'vitest';
import { screen, server, textOf } from '../testing';
import { answer, backend, clue, openApp, press, screenText } from '../testing/player';

const score = () => textOf(document.querySelector('.stat.score')!);
const gate = clue('gate', { value: 10 });
const testTeam = (score: number, solves: number) =>
  ({ kind: 'test', score: 0, solves: 0, trial: { score, solves } }) as const;
const solved = (value: number) => clue(`worth-${value}`, { value, state: 'solved' });

test('a solve shows its points and raises the score, although the server does not rank it', async () => {
  await openApp('clues/gate', { team: testTeam(5, 1), clues: [gate, solved(5), clue('oak')] });
  expect(score()).toContain('5 pts');

  backend.willJudge('correct', { ranked: false }, () => ({
    team: testTeam(12, 2), // a hint has cost 3
    clues: [{ ...gate, state: 'solved' }, solved(5), clue('oak')],
  }));
  await answer('iron');

  expect(screenText()).toContain('+10');
  expect(score()).toContain('12 pts');
});

test('the results count the solves', async () => {
  const team = { ...testTeam(12, 2), clock: { state: 'finished' } } as const;
  await openApp('', { team, clues: [solved(5), solved(7)] });

  expect(screen.getAllByRole('definition').map(textOf).slice(0, 2)).toEqual(['12', '2']);
});

test('a party without points counts its solves', async () => {
  await openApp('', { hunt: { occasion: 'party' }, team: testTeam(0, 1), clues: [solved(0), gate] });

  expect(score()).toContain('1 solved');
});

test('a real team has only the score that the server reports', async () => {
  await openApp('', { team: { score: 0, solves: 0 }, clues: [solved(5), gate] });

  expect(score()).toContain('0 pts');
});

test('the clock of a party starts without a question', async () => {
  server.allow('POST /v1/hunts/{hunt}/teams/{team}/start');
  await openApp('', { hunt: { occasion: 'party' }, team: { clock: { state: 'ready' } } });

  await press(/^Start/);

  expect(screen.queryByRole('dialog')).toBeNull();
  expect(server.requests('POST /v1/hunts/{hunt}/teams/{team}/start')).toHaveLength(1);
});
