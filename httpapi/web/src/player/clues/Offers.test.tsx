import { expect, test } from 'vitest';
import { example, expectAccessible, problem, screen, server } from '../../testing';
import { backend, clue, openApp, press, screenText } from '../../testing/player';

const BUY = 'POST /v1/hunts/{hunt}/teams/{team}/purchases';

const library = { id: 'library', title: 'The Library', teaser: 'A word puzzle among dusty books.', key_cost: 1 };
const vault = { id: 'vault', title: 'The Vault', key_cost: 2 };

test('a team spends its key on a clue that it can afford', async () => {
  server.on(BUY, () => {
    const bought = clue('library', { prompt: 'Which book is missing?', gives_keys: 2 });
    backend.set({ team: { keys: 0 }, offers: [vault], clues: [bought] });
    return example(BUY, { clue: 'library' });
  });
  await openApp('', { team: { keys: 1 }, offers: [library, vault] });
  expect(screenText()).toContain('A word puzzle among dusty books.');
  expect(screen.getByRole('button', { name: 'Unlock “The Vault”' })).toBeDisabled();
  await expectAccessible();

  await press('Unlock “The Library”');
  await press('Spend 1 key');

  expect(server.bodies(BUY)).toEqual([{ clue: 'library' }]);
  expect(screenText()).toMatch(/Gives 2 keys.*Which book is missing\?/);
  await press('Back');
  expect(screenText()).toContain('0 keys');
});

test('a purchase fails with a reason if a teammate has spent the keys meanwhile', async () => {
  server.on(BUY, problem(409, 'not_enough_keys'));
  await openApp('', { team: { keys: 2 }, offers: [library, vault] });

  await press('Unlock “The Vault”');
  await backend.change({ team: { keys: 1 }, offers: [vault], clues: [clue('library')] });
  await press('Spend 2 keys');

  expect(screen.getByRole('alert')).toHaveTextContent('Your team no longer has enough keys.');
});
