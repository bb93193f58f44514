import { expect, test } from 'vitest';
import { expectAccessible, screen } from '../../testing';
import { APP, backend, clue, openApp, screenText, sendCode, station } from '../../testing/player';

const bed = station('bed', { prompt: 'Where do you sleep?', meta: { screen: 'simple' } });
const solvedBed = { ...bed, state: 'solved' } as const;
const shoe = station('shoe', { prompt: 'What has laces?' });

test('the link of a station leads to the next task without a tap', async () => {
  await openApp('', { clues: [bed] });
  expect(screenText()).toContain('Where do you sleep?');

  backend.willJudge('correct', { clue: 'bed' }, () => ({ clues: [solvedBed, shoe] }));
  await openApp('c#BED-CODE');

  expect(backend.guesses).toMatchObject([{ answer: 'BED-CODE' }]);
  expect(screenText()).toContain('What has laces?');
  expect(location.pathname.replace(/\/$/, '') + location.hash).toBe(APP);
  await expectAccessible();
});

test('a solve gets the check mark, also if a teammate scanned the code', async () => {
  await openApp('', { clues: [bed] });

  await backend.change({ team: { solves: 1 }, clues: [solvedBed, shoe] });

  expect(screenText()).toContain('What has laces? Correct!');
});

test('a code that was found before does not look like progress', async () => {
  await openApp('', { clues: [solvedBed, shoe] });

  backend.willJudge('already_solved', { clue: 'bed' });
  await sendCode('BED-CODE');

  expect(screenText()).toContain('What has laces? Not right');
});

test.each([
  { reason: 'a typed answer', clues: [solvedBed, clue('shoe')] },
  { reason: 'several open clues', clues: [bed, shoe] },
])('the list of clues returns for $reason', async ({ clues }) => {
  await openApp('', { clues });

  expect(screen.getByRole('link', { name: /^The shoe/ })).toBeVisible();
});
