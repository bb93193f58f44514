import { expect, test } from 'vitest';
import { example, expectAccessible, problem, screen, server, textOf } from '../../testing';
import { openConsole, press } from '../../testing/console';
import { openNewHunt, pick, prepareEditor, store, stored } from '../../testing/editor';

async function writeClues(...places: string[]) {
  server.allow('POST /v1/hunts/{hunt}/media');
  server.allow('POST /v1/hunts/{hunt}/teams');
  await openNewHunt({ form: 'party' });
  for (const name of [...places, 'Write the clues']) await press(name);
}

test('a clue can be moved, and its place and its kind can be swapped', async () => {
  await writeClues('Bed', 'Fridge', 'Shoe');

  await pick('Place of clue 1', 'Broom');
  await pick('Kind of clue 2', 'Picture clue');
  await press('Move clue 2 up');
  await pick('Place of clue 3', 'Broom'); // it is on the trail, so the two change places
  await expectAccessible();
  await press('Make my hunt');

  expect(stored().clues).toMatchObject([
    { answers: [{ station: 'hiding-shoe' }], prompt: expect.stringMatching(/^!\[Look here]/) },
    { answers: [{ station: 'hiding-bed' }], prompt: expect.stringContaining('At night') },
    { answers: [{ station: 'hiding-broom' }], prompt: expect.stringContaining('witch') },
  ]);
  expect(location.pathname).toMatch(/\/hide$/);
});

test('after a failed upload, the same hunt is completed', async () => {
  await writeClues('Bed');
  server.on('POST /v1/hunts/{hunt}/media', () => problem(503, 'unavailable'));
  await press('Make my hunt');

  server.on('POST /v1/hunts/{hunt}/media', example('POST /v1/hunts/{hunt}/media'));
  await press('Make my hunt');

  const [first, second] = server.requests('POST /v1/hunts');
  expect(second!.text).toBe(first!.text);
  expect(location.pathname).toMatch(/\/hide$/);
});

test('the page to print follows the clues, including those that were added in the editor', async () => {
  prepareEditor();
  store({
    id: 'party',
    order: 'fixed',
    ending: 'Dig here',
    stations: [
      { id: 'hiding-shoe', title: 'Its clue was deleted', code: 'AAAAA-AAAAA' },
      { id: 'hiding-bed', title: 'Under the pillow', code: 'BBBBB-BBBBB' },
    ],
    clues: [
      { id: 'own', title: 'The swing', answers: [{ kind: 'code', value: 'CCCCC-CCCCC' }] },
      { id: 'typed', prompt: 'Which tree?', answers: ['oak'] },
      { id: 'last', prompt: 'Where do you sleep?', answers: [{ kind: 'code', station: 'hiding-bed' }] },
    ],
  });
  const [team] = example('GET /v1/hunts/{hunt}/teams').teams;
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [{ ...team!, join_code: 'START' }] });
  await openConsole('h/party/hide');

  const list = screen.getByRole('list', { name: 'What to hide where' });
  expect(textOf(list)).toMatch(/^1\s*The swing\s*2\s*Under the pillow\s*\+\sTreasure$/);
  expect(screen.getAllByRole('code').map((code) => code.textContent)).toEqual(['START', 'CCCCC-CCCCC', 'BBBBB-BBBBB']);
  const texts = screen.getAllByRole('figure').map((slip) => textOf(slip.querySelector('.markdown')!));
  expect(texts).toEqual(['The swing', 'Which tree? Where do you sleep?', 'Dig here']);
});
