import { beforeEach, expect, test, vi } from 'vitest';
import type { Schemas } from '../../data/model';
import { dialog, expectAccessible, screen, server, user } from '../../testing';
import { answer, backend, clue, follow, openApp, screenText } from '../../testing/player';

type TeamPrize = Schemas['TeamPrize'];

const compass: TeamPrize = { id: 'compass', title: 'A brass compass', clue: 'gate', state: 'won', ticket: 'ticket' };
const coffee: TeamPrize = { id: 'coffee', title: 'A free coffee', clue: 'gate', state: 'won', code: 'COFFEE-100000' };

const pressInDialog = (name: string) => user.click(dialog().getByRole('button', { name }));

beforeEach(() => {
  server.on('GET /v1/hunts/{hunt}/prizes', {
    prizes: [
      { id: 'coffee', title: 'A free coffee', clue: 'gate', count: 100_000, left: 99_999 },
      { id: 'medal', title: 'A medal', by_staff: true, count: 1, left: 1 },
    ],
  });
  backend.set({ hunt: { has_prizes: true }, clues: [clue('gate', { prizes: ['compass', 'coffee'] }), clue('well')] });
});

test('a solve wins two prizes, which are shown one after the other, and a voucher is copied', async () => {
  const copy = vi.spyOn(navigator.clipboard, 'writeText');
  await openApp('');
  expect(screenText()).toContain('99,999 of 100,000 left');

  backend.willJudge('correct', {}, () => ({ team: { prizes: [compass, coffee] } }));
  await follow(/^The gate/);
  await answer('iron');
  expect(screen.getAllByRole('button', { name: /^You won!/ })).toHaveLength(2);
  expect(dialog('You won! A brass compass').getByRole('img', { name: 'QR code for collection' })).toBeVisible();

  await pressInDialog('Close');
  await user.click(dialog('You won! A free coffee').getByRole('button', { name: 'Copy code' }));
  expect(dialog().getByRole('button', { name: 'Copied' })).toBeVisible();
  expect(copy).toHaveBeenCalledWith('COFFEE-100000');
  await expectAccessible();
});

test('after the end, a prize is opened again, collected, and taken back', async () => {
  await openApp('', { hunt: { state: 'closed' }, team: { prizes: [compass] } });
  await pressInDialog('Close');
  await user.click(screen.getByRole('button', { name: /A brass compass/ }));

  await backend.change({ team: { prizes: [{ ...compass, collected: true }] } });
  expect(dialog().getByRole('status')).toHaveTextContent('Collected');

  await backend.change({ team: { prizes: [{ ...compass, state: 'missed', revoked: true }] } });
  expect(screen.queryByRole('dialog')).toBeNull();
  expect(screenText()).toContain('The organizers took this giveaway back.');
});

test('a giveaway without a clue is offered, and opens when staff give it', async () => {
  await openApp('');
  expect(screenText()).toContain('A medal The organizers choose who gets it');

  const medal = { id: 'medal', title: 'A medal', state: 'won' } as const;
  await backend.change({ hunt: { state: 'closed' }, team: { prizes: [medal] } });

  expect(screen.getByRole('dialog', { name: 'You won! A medal' })).toBeVisible();
});
