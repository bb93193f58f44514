import { cleanup } from '@testing-library/preact/pure';
import { expect, test, vi } from 'vitest';
import type { Schemas } from '../../data/model';
import {
  advance,
  example,
  expectAccessible,
  fill,
  networkError,
  problem,
  screen,
  SECOND,
  server,
  textOf,
  user,
  within,
} from '../../testing';
import { json } from '../../testing/server';
import { allowLivePage, button, field, press } from '../../testing/console';
import {
  choosePeriod,
  expectGoldenVersions,
  openNewHunt,
  openSection,
  pick,
  rowsOf,
  save,
  select,
  serveRecordedImport,
  simpleImport,
  store,
  stored,
  type,
  upload,
} from '../../testing/editor';

const answer = (option: string) => user.click(screen.getByLabelText(option));

async function paste(text: string, into = 'Clue 1') {
  await user.click(field(into));
  await user.paste(text);
}

const kinds = () => screen.getAllByLabelText<HTMLSelectElement>(/^Kind of clue/).map(({ value }) => value);
const lastRows = () => rowsOf(server.last('POST /v1/imports'))!;

/** Makes the importer split any text or file into the given rows. */
function onSplit(split: (query: Record<string, string>) => Partial<Schemas['Import']>) {
  server.on('POST /v1/imports', (request) => ({
    ...simpleImport(request),
    ...(!rowsOf(request) && split(request.query)),
  }));
}

/** Counts the inputs of the editor's form, also those in sections that are closed. */
const countInputs = () =>
  document.querySelectorAll('.editor-form :is(input:not([type=file]), select, textarea)').length;

test('a pasted list becomes a hunt with two teams, whose editor shows only what the hunt uses', async () => {
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [example('GET /v1/hunts/{hunt}/teams/{team}')] });
  await openNewHunt();
  await expectAccessible();

  await paste('How many candles? | 24\nWhat did Grandma get? | bicycle; bike\nLook under the trampoline');
  expect(kinds()).toEqual(['text', 'text', 'code']);
  expect(field('Answer 2')).toHaveValue('bicycle; bike');
  await press('Make my hunt');

  expect(stored()).toMatchObject({
    order: 'fixed',
    clues: [{ answers: ['24'] }, { answers: ['bicycle', 'bike'] }, { answers: [{ kind: 'code' }] }],
  });
  expect(server.last('POST /v1/hunts').query.teams).toBe('Foxes,Owls');
  expect(screen.getByRole('button', { name: 'Print team cards' })).toBeVisible();

  expect(screen.getByRole('switch', { name: 'Advanced' })).not.toBeChecked();
  expect(screen.queryByRole('link', { name: 'Gallery' })).toBeNull();
  expect(screen.queryByRole('radio', { name: /^(Map|File)$/ })).toBeNull();
  expect(countInputs(), 'inputs of the hunt').toBeLessThanOrEqual(15);
  await expectAccessible();

  await select('How many candles?');
  expect(field('Title')).toHaveValue('');
  expect(countInputs(), 'inputs of a clue').toBeLessThanOrEqual(10);
  await expectAccessible();
});

test('a quiz is typed on a phone, and a new choice is left to the defaults', async () => {
  vi.spyOn(Math, 'random').mockReturnValue(0.5); // the right choice is the second of three
  await openNewHunt({ onPhone: true });
  await answer('Any order');
  await type('Name of the hunt', 'Quiz');
  await type('Teams', '');
  await expectAccessible();

  await paste('Twinkle, twinkle,\nlittle what?');
  await press('Keep it as one clue');
  await type('Answer 1', 'star');
  await user.keyboard('{Enter}Which is larger?');
  await type('Answer 2', 'The sun');
  await expectAccessible();
  await press('Make my hunt');

  // The clues have no order, so the list has no numbers. They have no titles, so it shows their tasks.
  const outline = within(screen.getByLabelText('Rounds and clues'));
  expect(outline.getAllByRole('button', { name: /\?/ }).map(textOf)).toEqual([
    'Twinkle, twinkle, little what? 10',
    'Which is larger? 10',
  ]);
  expect(screen.getByRole('link', { name: 'Add teams' })).toHaveAttribute('href', `/admin/h/${stored().id}/teams`);
  expect(screen.queryByRole('button', { name: 'Print station sheets' })).toBeNull();
  await expectAccessible();

  await select('Which is larger?');
  await pick('Kind of answer', 'Multiple choice');
  await type('Choice 1', 'The moon');
  await type('Choice 3', 'The earth');
  await expectAccessible();
  await save();

  expect(stored()).not.toHaveProperty('order');
  expect(stored()).toMatchObject({ languages: ['en'], clues: [{ answers: ['star'] }, { points: 10 }] });
  expect(stored().clues![1]).not.toHaveProperty('attempts');
  await expectGoldenVersions('phone-quiz');
});

test('links to maps become the check-ins of a rally, which gets a time limit and a pin for its riddle', async () => {
  serveRecordedImport('rally');
  await openNewHunt({ form: 'walk' });

  await paste('the list of\nTestConsoleImports');
  expect(kinds().slice(1)).toEqual(['geo', 'geo', 'geo']);
  await expectAccessible();

  await type('Teams', 'Ants, Bees, Crows');
  await press('Make my hunt');
  expect(server.last('POST /v1/hunts').query.teams).toBe('Ants,Bees,Crows');

  await user.click(screen.getByRole('switch', { name: 'Advanced' }));
  await openSection('Clock and finish');
  await type('Time limit', '90m');
  await select('When was the hall built?');
  await openSection('Place');
  await type('Coordinates', 'https://www.openstreetmap.org/?mlat=47.2&mlon=8.5#map=17/47.3/8.6');
  await save();

  await select('Find the fountain');
  await select('When was the hall built?');
  expect(field('Coordinates')).toHaveValue('47.2, 8.5');
  await expectGoldenVersions('outdoor-rally');
});

test('several lines of teams are read as "Paste a list" reads them', async () => {
  server.allow('POST /v1/team-imports');
  await openNewHunt();

  await type('Teams', '');
  await paste('Lovelace, Ada\nBen\nCleo', 'Teams');
  await press('Make my hunt');

  expect(field('One team on each line')).toHaveValue('Lovelace, Ada\nBen\nCleo');
  expect(server.last('POST /v1/hunts').query.teams).toBeUndefined();
});

test('a lesson asks how long names are kept, and Advanced brings back the whole console', async () => {
  await openNewHunt({ form: 'lesson' });
  expect(field('Keep names and photos')).toHaveValue('');
  await press('Make my lesson');
  expect(stored()).toBeUndefined();

  await pick('Keep names and photos', 'Keep until I erase them');
  await press('Make my lesson');

  const own = {
    id: expect.any(String),
    title: expect.any(String),
    state: 'draft',
    time_zone: 'UTC',
    languages: ['en'],
  };
  expect(stored()).toEqual({ ...own, defaults: 2, occasion: 'lesson', privacy: { retain: 'forever' } });
  expect(countInputs()).toBeLessThanOrEqual(10);
  expect(screen.queryByRole('link', { name: 'Pupils' })).toBeNull();

  await user.click(screen.getByRole('switch', { name: 'Advanced' }));
  expect(screen.getByText('Map background')).toBeVisible();
  expect(screen.getByRole('link', { name: 'Pupils' })).toBeVisible();
});

test('a node that is not upgraded yet gets the hunt without the version of its defaults', async () => {
  await openNewHunt({ form: 'lesson' });
  server.on('POST /v1/hunts', async ({ text }) => {
    const errors = [{ path: '', detail: 'unknown field "defaults"; known fields: id' }];
    if (text.includes('"defaults"')) return problem(400, 'invalid', { errors });
    return json({ ...(await store(JSON.parse(text)).json()), defaults: undefined }, 201);
  });
  await choosePeriod();
  await press('Make my lesson');

  expect(stored()).not.toHaveProperty('defaults');
  expect(screen.getByText(/may lack its usual settings/)).toBeVisible();
});

test.each([
  { adults: true, photos: { at_once: true } },
  { adults: false, photos: undefined },
])('photos are shared at once only among adults: $adults', async ({ adults, photos }) => {
  await openNewHunt({ form: 'photos' });
  await paste('The cake\nThe dance', 'Mission 1');

  allowLivePage();
  if (!adults) await user.click(screen.getByLabelText('Children too'));
  await choosePeriod();
  await press('Make my hunt');

  expect(stored().photos).toEqual(photos);
  expect(stored().privacy).toEqual({ retain: '30d' });
});

test('a photo list is not explained with the answers of a quiz', async () => {
  await openNewHunt({ form: 'photos' });
  await user.click(screen.getAllByRole('textbox')[0]!);
  await user.paste('The cake\nThe first dance');

  expect(await screen.findByText(/^Each line shows/)).not.toHaveTextContent('Answer');
  expect(screen.queryByPlaceholderText('Answer')).toBeNull();
});

test('missions for a wedding are for adults, until a school trip is added', async () => {
  async function addMissions(occasion: string) {
    await press('Choose ready-made missions');
    await answer(occasion);
    await press('Pick 10 for me');
    await user.click(screen.getByRole('button', { name: /^Add 10/ }));
    return screen.getByLabelText('Adults');
  }
  await openNewHunt({ form: 'photos' });

  expect(await addMissions('Wedding')).toBeChecked();
  expect(await addMissions('School trip')).not.toBeChecked();
});

test('kind and points are set for all rows, and one row can differ afterward', async () => {
  await openNewHunt();
  await paste('The gate\nThe well\nThe oak');

  await pick('Kind of all', 'Photo');
  await type('Points for each', '25');
  await pick('Kind of clue 3', 'Only to read');
  await choosePeriod();
  await press('Make my hunt');

  expect(stored().clues).toMatchObject(
    ['photo', 'photo', 'continue'].map((kind) => ({ points: 25, answers: [{ kind }] })),
  );
});

test('a table keeps what the form asked, and its columns can be changed', async () => {
  onSplit(({ columns }) => ({
    columns: [
      { letter: 'A', example: 'What has keys?', meaning: 'prompt' },
      { letter: 'B', example: 'piano', meaning: 'answer' },
      { letter: 'C', example: 'music', meaning: columns ? 'hint' : 'ignore', unsure: !columns },
    ],
    table: { ask: columns ? [] : ['columns'], header_row: 1, lines: [1], cells: [['Question', 'Answer', 'Extra']] },
    rows: [
      {
        line: 2,
        task: 'What has keys?',
        answers: ['piano', 'keyboard'],
        other: columns ? { hint: ['music'] } : undefined,
      },
      { line: 3, task: 'The treasure is under the bed' },
    ],
  }));
  await openNewHunt();

  await paste('Question\tAnswer\tExtra\nWhat has keys?\tpiano; keyboard\tmusic\nThe treasure is under the bed');
  expect(screen.getByText(/Choose above each column/)).toBeVisible();
  await expectAccessible();
  await press('Make my hunt');
  expect(server.requests('POST /v1/hunts')).toHaveLength(0);

  await pick('What column C becomes', 'Hint');
  expect(screen.queryByText(/Choose above each column/)).toBeNull();
  expect(screen.getByText('10 points · Hint: music')).toBeVisible();
  await press('Make my hunt');

  expect(server.last('POST /v1/imports').query).toMatchObject({ making: 'riddles', order: 'fixed' });
  expect(lastRows()[0]).toMatchObject({ answers: ['piano', 'keyboard'], other: { hint: ['music'] } });
  expect(server.last('POST /v1/hunts').query.teams!.split(',')).toHaveLength(2);
});

test('an unsure row is marked until it is corrected or confirmed, and a guessed pin stays for the map', async () => {
  server.allow('GET /v1/addresses');
  onSplit(() => ({
    rows: [
      {
        line: 1,
        task: 'Larger?',
        kind: 'choice',
        options: ['Moon', 'Sun'],
        answers: ['Moon'],
        review: 'guessed_answer',
      },
      { line: 2, task: 'What has keys?', answers: ['piano'], review: 'unclear' },
      { line: 3, task: 'Town hall', kind: 'geo', answers: ['47.2, 8.4'], review: 'guessed_place' },
    ],
  }));
  await openNewHunt();
  await paste('a list\nof three');
  expect(screen.getByText(/Please check the 3 marked ones/)).toBeVisible();
  expect(screen.queryByLabelText('It is right: clue 3')).toBeNull();
  await expectAccessible();

  await answer('Sun is right');
  await press('It is right: clue 2');
  await type('Clue 3', 'The town hall');
  await press('Make my hunt');

  expect(lastRows().map(({ review }) => review)).toEqual([undefined, undefined, 'guessed_place']);
  expect(lastRows()).toMatchObject([{ answers: ['Sun'] }, { checked: true }, {}]);
  expect(screen.getByText('1 clue needs a look before teams play.')).toBeVisible();
  expect(screen.queryByText(/Your hunt is ready/)).toBeNull();
});

const values = (name: RegExp) => screen.getAllByLabelText<HTMLTextAreaElement>(name).map(({ value }) => value);
const labels = () => [...document.querySelectorAll('.pasted-label')].map((label) => label.textContent);

test('a pasted text shows how each line was read, and its rows follow it without losing a correction', async () => {
  await openNewHunt();
  await type('Clue 1', 'Typed first');
  await paste('What has keys? | piano\nWhat has a neck? bottle\nLook in the shed', 'Clue 2');
  expect(field('Your text')).toHaveFocus();
  expect(labels()).toEqual(['2Task + Answer', '3Task', '4Task']);
  await user.keyboard('{Home}');
  expect(screen.getByText('Line 1: Task + Answer, clue 2')).toBeInTheDocument();

  await type('Answer 2', 'keyboard');
  await press('Remove clue 4');
  await fill(field('Your text'), 'New\nWhat has 88 keys? | piano\nWhat has a neck? | bottle\nLook in the shed');
  expect(labels()).toEqual(['2Task', '3Task + Answer', '4Task + Answer', 'Removed']);
  expect(values(/^Clue \d/)).toEqual(['Typed first', 'New', 'What has 88 keys?', 'What has a neck?', '']);
  expect(values(/^Answer \d/)).toEqual(['', '', 'keyboard', 'bottle', '']);

  await fill(field('Your text'), 'What has 88 keys? | organ');
  expect(field('Answer 2')).toHaveValue('keyboard');
  expect(screen.getByText(/The text now says something else/)).toBeVisible();
  await expectAccessible();
  await press('Follow the text');
  expect(field('Answer 2')).toHaveValue('organ');
});

test('two lists outlast a reload and an undo, but not the making of their hunt', async () => {
  await openNewHunt();
  await paste('The gate\nThe well');
  await paste('The oak\nThe shed', 'Clue 3');
  await type('Answer 3', 'acorn');
  await type('Name of the hunt', 'Garden');

  cleanup();
  await openNewHunt();
  await advance(SECOND);
  await user.click(screen.getAllByRole('button', { name: 'Undo' })[1]!);
  expect(values(/^Clue \d/)).toEqual(['The gate', 'The well', '']);
  await press('Bring it back');
  expect(values(/^Your text/)).toEqual(['The gate\nThe well', 'The oak\nThe shed']);
  expect(labels()).toEqual(['1Task', '2Task', '3Task', '4Task']);

  await press('Make my hunt');
  expect(stored()).toMatchObject({ title: 'Garden', clues: [{}, {}, { answers: ['acorn'] }, {}] });
  expect(JSON.stringify({ ...sessionStorage })).not.toContain('acorn');
});

test('the rows of a file outlast a reload, and can still be taken out together', async () => {
  await openNewHunt();
  await upload(button('Choose a file'), new File(['The gate\nThe well'], 'garden.txt'));

  cleanup();
  await openNewHunt();
  await advance(SECOND);
  expect(screen.getByText(/^garden.txt became 2 clues/)).toBeVisible();

  await press('Undo');
  expect(values(/^Clue \d/)).toEqual(['']);
});

test('the title of a file outlasts a reload', async () => {
  server.on('POST /v1/imports', (request) => {
    const imported = simpleImport(request);
    return { ...imported, document: { ...imported.document, title: request.query.name && 'Rivers' } };
  });
  await openNewHunt({ form: 'lesson' });
  await upload(button('Choose a file'), new File(['The longest? | Nile'], 'rivers.txt'));
  expect(screen.getByDisplayValue('Rivers')).toBeVisible();

  for (let reloads = 0; reloads < 2; reloads++) {
    cleanup();
    await openNewHunt({ form: 'lesson' });
    await advance(SECOND);
    expect(screen.getByDisplayValue('Rivers')).toBeVisible();
  }
});

test('a party, which is open at once, is not made with a clue that nobody can answer', async () => {
  server.on('POST /v1/imports', (request) => ({
    ...simpleImport({
      ...request,
      query: { kind: 'staff' },
      text: '{"rows":[{"line":1,"task":"Who?","review":"no_answer"}]}',
    }),
  }));
  await openNewHunt({ form: 'party' });
  await user.click(screen.getByText('My own riddles'));
  await type('Clue 1', 'Who?');

  await press('Make my hunt');

  expect(screen.getByRole('alert')).toHaveTextContent('Nobody could answer clue 1.');
});

test('an edit that is refused keeps the text and the rows, and no hunt is made from the older rows', async () => {
  await openNewHunt();
  await paste('The gate\nThe well');

  server.on('POST /v1/imports', problem(422, 'invalid', { detail: 'the list is too long' }));
  await user.keyboard('The oak{Enter}');
  await press('Make my hunt');

  expect(screen.getByRole('alert')).toHaveTextContent(/the list is too long/i);
  expect(field('Your text')).toHaveFocus();
  expect(labels()).toEqual(['', '1Task', '2Task']);
  expect(server.requests('POST /v1/hunts')).toEqual([]);
});

test('a typed row becomes a choice, whose options are added, changed and removed', async () => {
  await openNewHunt({ form: 'lesson' });
  await type('Question 1', 'How many noses have you?');
  await type('Answer 1', '1');
  await pick('Kind of question 1', 'Multiple choice');

  // On the way to "10", the second option has the text of the right one.
  await user.type(field('Option 2 of question 1'), '10{Enter}');
  await user.keyboard('2');
  expect(lastRows()).toMatchObject([{ kind: 'choice', options: ['1', '10', '2'], answers: ['1'] }]);

  await answer('2 is right');
  await type('Option 3 of question 1', 'two');
  await press('Remove Option 1 of question 1');
  expect(lastRows()).toMatchObject([{ options: ['10', 'two'], answers: ['two'] }]);
  await expectAccessible();
});

test('the lines below a question become its options when its row becomes a choice', async () => {
  await openNewHunt({ form: 'lesson' });
  await type('Question 1', 'Which is a fish?');
  await user.paste('\nCow\n\nCod \nCat');
  await type('Answer 1', 'Cod');
  await pick('Kind of question 1', 'Multiple choice');

  expect(lastRows()).toMatchObject([{ task: 'Which is a fish?', options: ['Cow', 'Cod', 'Cat'], answers: ['Cod'] }]);
});

test('a guessed answer does not become the right option when its row becomes a choice', async () => {
  const gas = { line: 1, task: 'Which gas?\nOxygen\nHelium', answers: ['Nitrogen'], review: 'guessed_answer' };
  server.on('POST /v1/imports', (request) =>
    simpleImport({ ...request, text: JSON.stringify({ rows: rowsOf(request) ?? [gas] }) }),
  );
  await openNewHunt();
  await paste('1. Which gas?\nOxygen\nHelium\nNitrogen');

  await pick('Kind of clue 1', 'Multiple choice');

  expect(lastRows()).toMatchObject([{ task: 'Which gas?', options: ['Oxygen', 'Helium', 'Nitrogen'] }]);
  expect(lastRows()![0]).not.toHaveProperty('answers');
});

test('a choice without a key cannot be confirmed, and no hunt is made until its right option is chosen', async () => {
  const fish = { line: 1, task: 'Which is a fish?', kind: 'choice', options: ['Cod', 'Cow'] };
  server.on('POST /v1/imports', (request) => {
    const rows = (rowsOf(request) ?? [fish]).map((row) => ({
      ...row,
      review: 'answers' in row ? undefined : 'no_key',
    }));
    const notes = rows[0]!.review ? [{ detail: 'has no key' }] : [];
    return { ...simpleImport({ ...request, text: JSON.stringify({ rows }) }), notes };
  });
  await openNewHunt();
  await paste('1. Which is a fish?\na) Cod\nb) Cow');
  expect(screen.queryByRole('button', { name: /^It is right/ })).toBeNull();

  await press('Make my hunt');
  expect(screen.getByRole('alert')).toHaveTextContent('Nobody could answer clue 1.');
  expect(screen.getByText('has no key')).toBeVisible();

  await answer('Cod is right');
  expect(screen.queryByText('has no key')).toBeNull();
  await press('Make my hunt');
  expect(server.requests('POST /v1/hunts')).toHaveLength(1);
});

test('a long list shows its first rows, and any later row that needs a look', async () => {
  const rows = Array.from({ length: 100 }, (_, i) => ({
    line: i + 1,
    task: `Task ${i + 1}`,
    review: i === 89 ? 'unclear' : undefined,
  }));
  onSplit(() => ({ rows }));
  await openNewHunt();

  await paste('a long\nlist');

  expect(field('Clue 90')).toHaveValue('Task 90');
  expect(screen.getByText('Show 39 more clues')).toBeVisible();
});

test('nothing is lost while the server cannot be reached', async () => {
  server.on('POST /v1/imports', networkError);
  await openNewHunt();
  await type('Answer 1', 'egg');
  await paste('What has keys? | piano\nLook in the shed', 'Clue 2');

  // The hunt must not be made without the list.
  expect(field('Your text')).toHaveValue('What has keys? | piano\nLook in the shed');
  expect(button('Read it again')).toBeVisible();
  server.on('POST /v1/imports', simpleImport);
  await press('Make my hunt');
  expect(server.requests('POST /v1/hunts')).toEqual([]);
  expect(kinds()).toEqual(['text', 'text', 'code']);

  // A second attempt sends the same hunt, of which the server may have stored the first.
  server.on('POST /v1/hunts', networkError);
  await press('Make my hunt');
  server.on('POST /v1/hunts', ({ text }) => store(JSON.parse(text), 201));
  await press('Make my hunt');
  expect(server.bodies('POST /v1/hunts')).toEqual([stored(), stored()]);
  expect(stored().clues).toHaveLength(3);
});

test('a workbook with pictures is made as it is, with its files', async () => {
  const files = [{ id: 'ab12', path: 'owl.png', data: btoa('an owl') }];
  onSplit(() => ({ files }));
  server.allow('POST /v1/hunts/{hunt}/media');
  await openNewHunt();

  await upload(button('Choose a file'), new File(['Which bird? | owl'], 'birds.xlsx'));
  expect(field('Clue 1')).toBeDisabled();
  await press('Make my hunt');

  expect(server.last('POST /v1/imports').query).toMatchObject({ name: 'birds.xlsx', making: 'riddles' });
  expect(server.requests('POST /v1/hunts/{hunt}/media')).toMatchObject([{ text: 'an owl' }]);
});

test('a quiz with time limits has a fixed order, unless another is chosen', async () => {
  onSplit(() => ({
    making: 'quiz',
    rows: [{ line: 1, task: 'Which bird?', answers: ['owl'], other: { time_limit: ['20'] } }],
  }));
  await openNewHunt();

  await upload(button('Choose a file'), new File(['Which bird? | owl'], 'birds.csv'));
  expect(field('Any order')).not.toBeChecked();

  await answer('Any order');
  await press('Make my hunt');
  expect(server.last('POST /v1/imports').query).toMatchObject({ making: 'quiz', order: 'free' });
});
