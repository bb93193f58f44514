import { expect, test } from 'vitest';
import { openEditor, openSection, save, stored, type } from '../../../testing/editor';

test('a clue gets a price in keys, and a teaser', async () => {
  const library = { id: 'library', gives_keys: 2, answers: ['atlas'] };
  await openEditor({ id: 'manor', keys: { start: 1 }, clues: [library] }, 'clue=library');

  await openSection('Keys');
  await type('Costs keys', '1');
  await type('Teaser', 'A word puzzle among dusty books.');
  await save();

  expect(stored().clues).toEqual([{ ...library, key_cost: 1, teaser: 'A word puzzle among dusty books.' }]);
});
