import { cleanup } from '@testing-library/preact/pure';
import { expect, test } from 'vitest';
import { example, expectAccessible, problem, screen, server, textOf, user } from '../../testing';
import { field, openConsole, press } from '../../testing/console';
import { openNewHunt, pick, prepareEditor, store, stored, type } from '../../testing/editor';

async function writeClues(...places: string[]) {
  server.allow('POST /v1/hunts/{hunt}/media');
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

const choices = (label: RegExp) => screen.getAllByLabelText<HTMLSelectElement>(label).map(({ value }) => value);

test('the form keeps the order, the kinds, the name and the teams through a reload and Back', async () => {
  await writeClues('Bed', 'Fridge', 'Shoe');
  await pick('Kind of clue 2', 'Picture clue');
  await press('Move clue 2 up');
  await type('Name of the hunt', 'Mia is seven');
  await type('Teams', 'Foxes, Owls');

  cleanup();
  await openConsole('new/party?trail');
  expect(choices(/^Place of clue/)).toEqual(['shoe', 'fridge', 'bed']);

  await user.click(screen.getByRole('link', { name: 'Hiding places' }));
  await press('Broom');
  await press('Write the clues');
  expect(choices(/^Place of clue/)).toEqual(['shoe', 'fridge', 'broom', 'bed']);
  expect(choices(/^Kind of clue/)).toEqual(['picture', 'riddle', 'riddle', 'riddle']);

  await press('Make my hunt');
  expect(stored().title).toBe('Mia is seven');
  expect(server.last('POST /v1/hunts').query.teams).toBe('Foxes,Owls');
  cleanup();
  await openConsole('new/party');
  expect(screen.getByText('0 places')).toBeVisible();
});

test('one typed question among own riddles changes no other row, and the party always gets a team', async () => {
  await openNewHunt({ form: 'party/riddles' });
  await type('Clue 1', 'How old is Mia?');
  await type('Answer 1', 'six');
  await pick('Kind of clue 1', 'Typed answer');
  await user.type(field('Answer 1'), '; 6');
  await type('Clue 2', 'Look where the bikes are');
  await type('Answer 2', 'Shed');
  await user.click(field('Clue 3'));
  await user.paste('It is cold in here | Fridge\nYou sleep here | Bed');
  await user.clear(field('Teams'));

  await press('Make my hunt');

  const slip = [{ kind: 'code' }];
  expect(stored().clues!.map(({ answers }) => answers)).toEqual([['six', '6'], slip, slip, slip]);
  expect(server.last('POST /v1/hunts').query.teams).toBe('Treasure hunters');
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
      { id: 'own', title: 'To and fro', solution: 'The swing', answers: [{ kind: 'code', value: 'CCCCC-CCCCC' }] },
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
  expect(texts).toEqual(['To and fro', 'Which tree? Where do you sleep?', 'Dig here']);
});
