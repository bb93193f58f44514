import { beforeEach, expect, test } from 'vitest';
import { fill, screen, user, within } from '../../../testing';
import { button, press, shown } from '../../../testing/console';
import { openEditor, save, stored, upload } from '../../../testing/editor';

const clues = [{ id: 'gate', title: 'The gate', answers: ['iron'] }];

beforeEach(() => localStorage.setItem('cairn.advanced', 'true'));

/** Adds a prize, and returns the queries for its form. */
async function addPrize(title: string) {
  await press('Add a giveaway');
  const form = within(screen.getAllByRole('group', { name: /^Giveaway \d/ }).at(-1)!);
  await fill(form.getByLabelText('What a team wins'), title);
  return form;
}

test('a prize for a clue gets its voucher codes from a file, without the repeated code', async () => {
  const codes = Array.from({ length: 500 }, (_, i) => `COFFEE-${100_000 + i}`);
  await openEditor({ id: 'fair', clues }, 'field=prizes');
  const form = await addPrize('A free coffee');
  await user.click(form.getByLabelText(/^The first to solve a clue/));

  await press('Add voucher codes');
  await upload(button('Choose a file'), new File([[...codes, codes[0]].join('\r\n')], 'codes.txt'));
  expect(shown()).toContain('1 repeated code is left out.');
  await press('Add');
  await save();

  expect(stored().prizes).toEqual([{ id: expect.any(String), title: 'A free coffee', clue: 'gate', codes }]);
});

test('a new giveaway goes to no solver', async () => {
  await openEditor({ id: 'fair', clues }, 'field=prizes');

  const form = await addPrize('Dinner for the winner');
  expect(form.getByLabelText(/^Teams that you choose/)).toBeChecked();
  await save();

  expect(stored().prizes).toEqual([{ id: expect.any(String), title: 'Dinner for the winner', count: 1 }]);
});
