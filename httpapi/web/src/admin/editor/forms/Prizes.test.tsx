import { beforeEach, expect, test } from 'vitest';
import { fill, screen, user, within } from '../../../testing';
import { button, press, shown } from '../../../testing/console';
import { openEditor, save, stored, upload } from '../../../testing/editor';

const clues = [{ id: 'gate', title: 'The gate', answers: ['iron'] }];

beforeEach(() => localStorage.setItem('cairn.advanced', 'true'));

/** Adds a prize, and returns the queries for its form. */
async function addPrize(title: string) {
  await press('Add a prize');
  const form = within(screen.getAllByRole('group', { name: /^Prize \d/ }).at(-1)!);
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

test('a new prize is for the best place without one, and its last place follows its first', async () => {
  await openEditor({ id: 'gala', clues, prizes: [{ id: 'medal', rank: [1, 3] }] }, 'field=prizes');

  const form = await addPrize('Dinner for the team');
  expect(form.getByLabelText('From place')).toHaveValue('4');

  await fill(form.getByLabelText('From place'), '1');
  expect(form.getByLabelText('To place')).toHaveValue('1');
  await save();
  expect(stored().prizes![1]).toMatchObject({ title: 'Dinner for the team', rank: 1 });
});

test('where divisions have their own courses, a new prize is for each division', async () => {
  const rounds = [{ id: 'short' }, { id: 'long' }];
  const divisions = rounds.map(({ id }) => ({ id, rounds: [id] }));
  await openEditor({ id: 'heath', rounds, divisions, clues }, 'field=prizes');

  for (const title of ['Gold', 'Silver']) await addPrize(title);
  await save();

  expect(stored().prizes).toMatchObject([
    { title: 'Gold', rank: 1, each: 'division' },
    { title: 'Silver', rank: 2, each: 'division' },
  ]);
});

test('one select chooses the list, and one prize per team is offered once a team could win two', async () => {
  const prizes = [{ id: 'cup', rank: 1, division: 'long', category: 'kids' }];
  const lists = { divisions: [{ id: 'long' }], categories: [{ id: 'kids', title: 'Children' }] };
  await openEditor({ id: 'heath', clues, prizes, ...lists }, 'field=prizes');
  expect(screen.getByLabelText('Places count among')).toHaveDisplayValue('long · Children');
  expect(shown()).not.toContain('One prize per team');

  await user.selectOptions(screen.getByLabelText('Places count among'), 'The teams of each category');
  await user.click(screen.getByLabelText(/^One prize per team/));
  await save();

  expect(stored().prizes).toEqual([{ id: 'cup', rank: 1, each: 'category' }]);
  expect(stored().one_prize_per_team).toBe(true);
});
