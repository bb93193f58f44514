import { expect, test, vi } from 'vitest';
import { advance, screen, server, user, within } from '../../../testing';
import { field, press } from '../../../testing/console';
import {
  expectGoldenVersions,
  type HuntDocument,
  onCheck,
  openEditor,
  openNewHunt,
  openSection,
  pick,
  save,
  select,
  store,
  stored,
  type,
  upload,
} from '../../../testing/editor';

test('a pub quiz keeps its typed answers when they become a choice and a number', async () => {
  vi.spyOn(Math, 'random').mockReturnValue(0.5); // the right choice is the second of three
  await openNewHunt();
  await user.click(screen.getByLabelText('Any order'));
  await type('Name of the hunt', 'Quiz');
  await type('Teams', '');
  await user.click(field('Clue 1'));
  await user.paste('The capital? | Canberra\nThe year? | 1989\nThe band? | The Beatles');
  await press('Make my hunt');
  await openSection('Registration');
  await pick('Teams are added', 'By the players themselves');

  await openSection('Clock and finish');
  await user.type(field('Time limit'), '20');

  await select('The capital?');
  await pick('Kind of answer', 'Multiple choice');
  expect(field('Choice 2')).toHaveValue('Canberra');
  expect(field('Choice 2 is right')).toBeChecked();
  await type('Choice 1', 'Sydney');
  await type('Choice 3', 'Perth');

  await select('The year?');
  await pick('Kind of answer', 'A number');
  expect(field('Number')).toHaveValue('1989');

  // The clock has no start of its own, so all teams share one countdown.
  await save();
  expect(stored().clock).toEqual({ limit: '20m' });
  await expectGoldenVersions('pub-quiz');
});

test('a clue turns off the shuffling of its hunt', async () => {
  const choices = ['Tin', 'Wax', 'Both'].map((text) => ({ id: text.toLowerCase(), text }));
  const clues = [{ id: 'melts', prompt: 'What *melts*?', choices, answers: [{ kind: 'choice', value: 'both' }] }];
  await openEditor({ id: 'quiz', shuffle: true, clues });
  await select('What melts?');
  expect(field('Shuffle the choices for each team')).toBeChecked();

  await user.click(field('Shuffle the choices for each team'));
  await save();
  expect(stored().clues![0]).toMatchObject({ shuffle: false });
});

test('a forgiving hunt shows the variants of an answer that the server accepts', async () => {
  server.on('POST /v1/hunts:try', ({ body }) => ({ verdict: body.answer === 'piano' ? 'incorrect' : 'correct' }));
  const clues = [{ id: 'band', answers: ['The Beatles'] }];
  await openEditor({ id: 'quiz', matching: 'forgiving', languages: ['en'], clues }, 'clue=band');

  await user.click(field('Text'));
  expect(screen.getByText(/“beatles” and “the beatlees” count too/)).toBeVisible();
  expect(server.last('POST /v1/hunts:try').body.document).toMatchObject({ matching: 'forgiving', languages: ['en'] });

  await type('Text', 'Grand piano');
  expect(screen.getByText(/: “grand pianno” counts too/)).toBeVisible();
});

test('the editor says that another word can pass, unless teams are asked to check their spelling', async () => {
  server.on('POST /v1/hunts:try', { verdict: 'incorrect' });
  const clues = [{ id: 'land', answers: ['Iceland'] }];
  await openEditor({ id: 'quiz', matching: 'forgiving', languages: ['en'], clues });
  expect(screen.getByText(/another word can pass/)).toBeVisible();

  await user.click(screen.getByRole('checkbox', { name: /ask the team to check the spelling/ }));
  expect(screen.queryByText(/another word can pass/)).toBeNull();

  await save();
  expect(stored().on_typo).toBe('ask');
});

const lesson: HuntDocument = {
  id: 'quiz',
  occasion: 'lesson',
  matching: 'forgiving',
  on_typo: 'ask',
  languages: ['en'],
  clues: [{ id: 'land', answers: ['Iceland'] }],
};
const toggleSpelling = () => user.click(screen.getByRole('checkbox', { name: /^Spelling counts/ }));

test('a lesson accepts typos once its spelling no longer counts', async () => {
  await openEditor({ ...lesson, spelling: 'strict' });

  await toggleSpelling();
  await save();

  expect(stored()).not.toHaveProperty('spelling');
  expect(stored()).not.toHaveProperty('on_typo');
});

test('in a lesson of version 2.0, a typo stays wrong if the teacher only tries "Spelling counts"', async () => {
  await openEditor(lesson);

  await toggleSpelling();
  await toggleSpelling();

  expect(screen.getByRole('checkbox', { name: /^A typo is wrong/ })).toBeChecked();
});

test('a field that a node of version 2.1 does not know is said to wait for the upgrade', async () => {
  await openEditor(lesson);
  const unknown = { path: '', detail: 'unknown field "defaults"; known fields: after_end, attempts' };
  onCheck((draft) => ({ errors: draft.spelling ? [unknown] : [] }));

  await toggleSpelling();
  await advance(1000);

  expect(screen.getByText(/works once the server’s upgrade is finalized/)).toBeVisible();
  expect(screen.queryByText(/known fields/)).toBeNull();
});

test('a guess is tried against the answer that is not saved yet', async () => {
  server.on('POST /v1/hunts:try', { verdict: 'correct' });
  await openEditor({ id: 'yard', clues: [{ id: 'tree', answers: ['Ash'] }] }, 'clue=tree');
  await type('Text', 'Oak');

  await openSection('Try an answer');
  await type('Guess', 'OAK!');
  await press('Try');

  const draft = { id: 'yard', clues: [{ id: 'tree', answers: ['Oak'] }] };
  expect(server.bodies('POST /v1/hunts:try')).toEqual([{ document: draft, clue: 'tree', answer: 'OAK!' }]);
  expect(within(field('Guess').closest('details')!).getByRole('status')).toHaveTextContent(/^Correct$/);
});

test('a clue gets a different answer for each team, and shows the secret that the server generates', async () => {
  const secret = 'ef'.repeat(16);
  server.on('PUT /v1/hunts/{hunt}', ({ text }) => {
    const saved: HuntDocument = JSON.parse(text);
    return store({ ...saved, clues: [{ ...saved.clues![0]!, secret }] });
  });
  await openEditor({ id: 'flags', clues: [{ id: 'rsa', prompt: '`{{answer}}`', answers: ['x'] }] }, 'clue=rsa');

  await user.click(screen.getByRole('switch', { name: 'Advanced' }));
  await pick('Kind of answer', 'A different answer for each team');
  await save();

  expect(field('Secret')).toHaveValue(secret);
  await expectGoldenVersions('per-team');
});

test('a choice gets a picture, and loses it again', async () => {
  const image = 'cd'.repeat(32);
  server.on('POST /v1/hunts/{hunt}/media', { id: image, type: 'image/png', size: 4 });
  const choices = [
    { id: 'a', text: 'Oak' },
    { id: 'b', text: 'Elm' },
  ];
  await openEditor(
    { id: 'park', clues: [{ id: 'leaf', choices, answers: [{ kind: 'choice', value: 'a' }] }] },
    'clue=leaf',
  );

  const file = new File(['leaf'], 'elm.png', { type: 'image/png' });
  await upload(screen.getByRole('button', { name: 'Choice 2: add a picture' }), file);
  await save();
  expect(server.last('POST /v1/hunts/{hunt}/media').query).toMatchObject({ picture: 'true' });
  expect(stored().clues![0]!.choices).toEqual([choices[0], { ...choices[1], image }]);

  await press('Choice 2: remove the picture');
  await save();
  expect(stored().clues![0]!.choices).toEqual(choices);
});

test.each([
  { answers: ['It reflects green', 'Chlorophyll'], solution: 'It reflects green\n\nChlorophyll' },
  { answers: [{ value: { en: 'Light', de: 'Licht' } }], solution: { en: 'Light', de: 'Licht' } },
])('a question that becomes open keeps its answers as the solution: $solution', async ({ answers, solution }) => {
  await openEditor({ id: 'quiz', languages: ['en', 'de'], clues: [{ id: 'why', answers }] }, 'clue=why');

  await user.selectOptions(screen.getAllByLabelText('Kind of answer')[0]!, 'open');
  await save();

  expect(stored().clues).toEqual([{ id: 'why', answers: [{ kind: 'open' }], solution }]);
});
