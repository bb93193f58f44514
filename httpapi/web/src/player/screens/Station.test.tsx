import { expect, test } from 'vitest';
import { expectAccessible } from '../../testing';
import { APP, backend, clue, JOIN_CODE, openApp, press, reloadApp, screenText, station } from '../../testing/player';

const address = () => location.pathname + location.hash;

test('a station link waits for the team and for a tap, and stays in the address bar until then', async () => {
  backend.signedIn = false;
  await openApp('c#GATE-CODE', { clues: [station('gate'), clue('word')] });
  expect(screenText()).toContain('Your station code is saved');
  expect(address()).toBe(`${APP}/c#GATE-CODE`);

  await openApp(`join#${JOIN_CODE}`);
  expect(address()).toBe(`${APP}/join#${JOIN_CODE}`);
  expect(backend.signedIn).toBe(false);
  await press('Join team');
  expect(address()).toBe(`${APP}/c#GATE-CODE`);

  await reloadApp();
  expect(backend.guesses).toEqual([]);
  await expectAccessible();

  backend.willJudge('correct', { clue: 'gate' });
  await press('Send code');
  expect(backend.guesses).toMatchObject([{ answer: 'GATE-CODE' }]);
  expect(screenText()).toContain('Correct! The gate');
  expect(address()).toBe(`${APP}/c`);
});

test('where a scan reveals the task, the link of a station leads to the task without a tap', async () => {
  const directions = 'Look behind the gym.';
  await openApp('clues/tree', { clues: [station('tree', { arrive: { by: 'station' }, directions })] });
  expect(screenText()).toContain(directions);

  backend.willJudge('arrived', { clue: 'tree' }, () => ({ clues: [clue('tree', { prompt: 'What is it?' })] }));
  await openApp('c#TREE-CODE');

  expect(address()).toBe(`${APP}/clues/tree`);
  expect(screenText()).toContain('What is it?');
});
