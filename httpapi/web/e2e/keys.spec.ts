import { expect, test } from './fixtures';
import { button, createHunt, join } from './player';

test('an organizer prices a clue, and a team chooses what to spend its keys on', async ({
  cluster,
  device,
  organizer,
}) => {
  const code = await createHunt(cluster, {
    id: 'manor',
    title: 'The Manor',
    state: 'draft',
    keys: { start: 1 },
    clues: [
      { id: 'library', title: 'The Library', prompt: 'Which book is missing?', gives_keys: 2, answers: ['atlas'] },
      {
        id: 'attic',
        title: 'The Attic',
        teaser: 'Twelve portraits, and one of them lies.',
        key_cost: 1,
        answers: ['aunt'],
      },
      { id: 'vault', title: 'The Vault', key_cost: 2, answers: ['gold'] },
    ],
  });
  const staff = await organizer('/h/manor/build?clue=library');
  const editor = staff.page;
  await editor.locator('summary', { hasText: /^Keys/ }).click();
  await editor.getByLabel('Costs keys').fill('1');
  await editor.getByLabel('Teaser').fill('A word puzzle among dusty books.');
  await button(editor, 'Save').click();
  await expect(button(editor, 'Saved')).toBeVisible();
  await cluster.api('POST', '/hunts/manor/state', { state: 'open' });

  const phone = await device('manor');
  const { page } = phone;
  const main = page.getByRole('main');
  await join(phone, 'manor', code);
  await expect(main).toContainText('A word puzzle among dusty books.');
  await expect(button(page, 'Unlock “The Vault”')).toBeDisabled();
  await phone.audit('offers');
  await button(page, 'Unlock “The Library”').click();
  await button(page, 'Spend 1 key').click();
  await expect(main).toContainText('Which book is missing?');
  await expect(main).toContainText('Gives 2 keys');
  await button(page, 'Back').click();
  await expect(main).toContainText('0 keys');

  // A teammate earns two keys, and spends one while this phone is about to spend both.
  await cluster.api('POST', '/hunts/manor/teams/otters/submissions', { clue: 'library', answer: 'atlas' });
  await button(page, 'Unlock “The Vault”').click();
  await cluster.api('POST', '/hunts/manor/teams/otters/purchases', { clue: 'attic' });
  await button(page, 'Spend 2 keys').click();
  await expect(main).toContainText('Your team no longer has enough keys.');
});
