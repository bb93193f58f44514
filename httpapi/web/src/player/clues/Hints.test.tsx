import { expect, test } from 'vitest';
import { advance, example, screen, SECOND, server } from '../../testing';
import { backend, clue, openApp, phone, press, screenText } from '../../testing/player';

const HINTS = 'POST /v1/hunts/{hunt}/teams/{team}/hints';

test('a hint is offered once the team has the hint that it requires, and a free hint takes one tap', async () => {
  const first = { id: 'first', cost: 1, taken: false };
  const second = { id: 'second', cost: 0, taken: false };
  server.on(HINTS, () => {
    backend.set({ clues: [clue('tree', { hints: [{ ...first, taken: true, text: 'It is a tree.' }, second] })] });
    return example(HINTS);
  });
  await openApp('clues/tree', { clues: [clue('tree', { hints: [first, { ...second, requires: 'first' }] })] });
  expect(screenText()).toContain('after hint 1');
  expect(screen.queryByRole('button', { name: 'Reveal hint 2' })).toBeNull();

  await press('Reveal hint 1');
  await press('Reveal hint');

  expect(server.bodies(HINTS)).toEqual([{ clue: 'tree', hint: 'first' }]);
  expect(screenText()).toContain('It is a tree.');

  await press('Reveal hint 2');
  expect(screen.queryByRole('dialog')).toBeNull();
  expect(server.last(HINTS).body).toEqual({ clue: 'tree', hint: 'second' });
});

test('a free skip still asks, because it gives up the points', async () => {
  await openApp('clues/tree', { clues: [clue('tree', { skip: { cost: 0 } })] });

  await press('Skip');

  expect(screen.getByRole('dialog', { name: 'Skip this clue?' })).toBeVisible();
});

test('the error that there is no connection goes when the connection returns', async () => {
  await openApp('clues/tree', { clues: [clue('tree', { hints: [{ id: 'first', cost: 0, taken: false }] })] });
  await phone.setOnline(false);
  await press('Reveal hint 1');
  await advance(10 * SECOND);
  expect(screenText()).toContain('There is no connection');

  await phone.setOnline(true);

  expect(screenText()).not.toContain('There is no connection');
});
