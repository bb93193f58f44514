import { act } from '@testing-library/preact';
import { expect, test, vi } from 'vitest';
import { expectAccessible, screen, textOf } from '../../testing';
import { backend, clue, openApp, screenText } from '../../testing/player';
import { serverClock } from '../data';

const terms = { after: '10s', over: '1m40s', to: 50 };

/** Returns a clue of 100 points that the team has had for some seconds. It loses a point every two seconds. */
function falling(seconds: number) {
  const counts_from = new Date(serverClock.now() - seconds * 1000).toISOString();
  return clue('quiz', { points: 100, time_decay: { ...terms, counts_from } });
}

const pass = (seconds: number) => act(async () => void (await vi.advanceTimersByTimeAsync(seconds * 1000)));
const worth = () => textOf(document.querySelector('article header .chip')!);

test('the points of an open clue fall to their lowest value without a message from the server', async () => {
  await openApp('clues/quiz', { clues: [falling(0)] });
  expect(worth()).toBe('100 points');
  expect(screenText()).toContain('Its value falls with time, from 100 points to 50 points.');
  await expectAccessible();

  await backend.change({ clues: [falling(30)] });
  expect(worth()).toBe('90 points');
  await pass(4);
  expect(worth()).toBe('88 points');

  await backend.change({ clues: [falling(3600)] });
  expect(worth()).toBe('50 points');
});

test('the list shows the current worth, by the precision of the hunt', async () => {
  await openApp('', { hunt: { time_precision: '1m0s' }, clues: [falling(90), clue('rsa')] });

  expect(textOf(screen.getByRole('link', { name: /^The quiz/ }))).toContain('75 pts');
});

test('the points stand still during a pause, and after the solve', async () => {
  const stopped = clue('quiz', { points: 100, value: 80, time_decay: terms });
  await openApp('clues/quiz', { clues: [stopped] });
  await pass(4);
  expect(worth()).toBe('80 points');

  await backend.change({ clues: [{ ...stopped, state: 'solved' }] });
  expect(screenText()).toContain('It started at 100 points. Its value fell with time.');
  expect(screenText()).toContain('+80');
});
