import { expect, test } from 'vitest';
import type { Schemas } from '../data';
import { advanced, cellsOf, finishedBeforeEnd, presentTotals, withAttempt, type ClueProgress } from './cells';

const MINUTE = 60_000;

function states(...unlocked: Partial<ClueProgress>[]) {
  const clues = unlocked.map((rest, i) => ({ clue: `c${i}`, state: 'open' as const, unlocked_at: '', ...rest }));
  const columns = [...clues.map(({ clue }) => ({ id: clue })), { id: 'later' }];
  return cellsOf({ clues }, columns, 15 * MINUTE).map(({ state }) => state);
}

test('an open clue heats up at the threshold and at twice the threshold', () => {
  const found = states({ open_for: '14m59s' }, { open_for: '15m0s' }, { open_for: '30m0s' }, { state: 'solved' });
  expect(found).toEqual(['fresh', 'slow', 'stuck', 'solved', 'locked']);
});

test('a clue without attempts left is stuck at once, unless the team has stopped playing', () => {
  expect(states({ open_for: '5s', exhausted: true }, { exhausted: true })).toEqual(['stuck', 'untouched', 'locked']);
});

test('of many open clues, only those that the team has tried have a heat', () => {
  const old = { open_for: '2h0m0s' };
  const found = states(old, { ...old, attempts: 1 }, { ...old, hints: 1 }, old);
  expect(found).toEqual(['untouched', 'stuck', 'stuck', 'untouched', 'locked']);
});

test('a team that has solved every clue has finished, unless the hunt has a finish clue', () => {
  expect(finishedBeforeEnd({}, 6, 6)).toBe(true);
  expect(finishedBeforeEnd({}, 5, 6)).toBe(false);
  expect(finishedBeforeEnd({}, 0, 0)).toBe(false);
  expect(finishedBeforeEnd({ finish_clue: 'goal' }, 6, 6)).toBe(false);
});

test('neither test teams nor absent teams take part', () => {
  const playing = (n: number) => ({ teams: n, waiting: 0, playing: n, late: 0, finished: 0, over: 0, not_back: 0 });
  const counts = { totals: playing(13), test: playing(1), absent: playing(9), done: 1 };
  expect(presentTotals({ at: '', progress: [], more: false, ...counts })).toMatchObject({
    teams: 12,
    playing: 2,
    finished: 1,
  });
});

const row = (team: string, state: string) => ({
  team,
  clock: { state },
  stuck: '1m0s',
  clues: [{ clue: 'oak', attempts: 2, open_for: '2m0s' }, { clue: 'elm' }],
});
const report = {
  at: new Date(0).toISOString(),
  progress: [row('ant', 'running'), row('bee', 'paused')],
} as Schemas['Progress'];

test('a wrong guess raises the attempts of one cell, and an old event does not lower them', () => {
  const attempts = (event: Schemas['ProgressEvent']) =>
    withAttempt(report, event).progress.flatMap(({ clues }) => clues.map((cell) => cell.attempts));
  expect(attempts({ team: 'bee', clue: 'oak', attempts: 3 })).toEqual([2, undefined, 3, undefined]);
  expect(attempts({ team: 'bee', clue: 'oak', attempts: 1 })).toEqual([2, undefined, 2, undefined]);
});

test('the durations of a report grow without a read, except during a pause', () => {
  const durations = advanced(report, MINUTE).progress.map(({ stuck, clues }) => [
    stuck,
    ...clues.map((cell) => cell.open_for),
  ]);
  expect(durations).toEqual([
    ['120s', '180s', undefined],
    ['1m0s', '2m0s', undefined],
  ]);
});
