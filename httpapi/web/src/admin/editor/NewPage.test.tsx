import { strToU8, zipSync } from 'fflate';
import { expect, test } from 'vitest';
import { dialog, example, problem, screen, server, textOf, user } from '../../testing';
import { field, press } from '../../testing/console';
import {
  expectGoldenVersions,
  openNewHunt,
  pick,
  serveRecordedImport,
  store,
  stored,
  type,
  upload,
} from '../../testing/editor';

function importFile(name: string, content: BlobPart = 'the content of the file') {
  return upload(screen.getByRole('button', { name: 'Choose a file' }), new File([content], name));
}

const clues = (...ids: string[]) => ids.map((id) => ({ id, answers: [id] }));

test('a template becomes a draft in the chosen languages, and its files are uploaded', async () => {
  const title = { en: 'The yard', de: 'Der Hof', es: 'El patio' };
  const oak = { id: 'oak', answers: [{ value: { en: 'oak', de: 'Eiche', es: 'roble' } }] };
  const document = { id: 'yard', languages: ['en', 'de', 'es'], title, clues: [oak] };
  const files = [{ id: 'ab12', path: 'plan.svg', data: btoa('<svg/>') }];
  server.on('GET /v1/templates', { templates: [{ name: 'school-yard', document, files }] });
  server.allow('POST /v1/hunts/{hunt}/media');
  await openNewHunt();

  await press(/^School yard/);
  await user.click(field('Español'));
  await type('Title', 'Class 4b');
  await press('Create hunt');

  expect(stored()).toEqual({
    id: 'class-4b',
    title: { en: 'Class 4b', es: 'Class 4b' },
    state: 'draft',
    languages: ['en', 'es'],
    defaults: 2,
    time_zone: 'UTC',
    clues: [{ id: 'oak', answers: [{ value: { en: 'oak', es: 'roble' } }] }],
  });
  expect(server.requests('POST /v1/hunts/{hunt}/media')).toMatchObject([
    { params: { hunt: 'class-4b' }, text: '<svg/>' },
  ]);
  expect(location.pathname).toBe('/admin/h/class-4b/build');
});

test.each([
  { registration: undefined, teams: ['Foxes', 'Owls'] },
  { registration: 'open' as const, teams: [] },
])('a template with registration $registration gets the teams $teams', async ({ registration, teams }) => {
  const document = { id: 'b', title: 'B', registration, clues: clues('oak') };
  server.on('GET /v1/templates', { templates: [{ name: 'school-yard', files: [], document }] });
  await openNewHunt();

  await press(/^School yard/);
  await press('Create hunt');

  expect(server.last('POST /v1/hunts').query.teams?.split(',') ?? []).toEqual(teams);
});

test('a second hunt from a template gets a name in links of its own, without asking', async () => {
  const document = { id: 'b', title: 'Party', registration: 'open' as const, clues: clues('oak') };
  server.on('GET /v1/templates', { templates: [{ name: 'school-yard', files: [], document }] });
  await openNewHunt();
  server.on('POST /v1/hunts', ({ body }) => {
    if (body.id === 'party') return problem(409, 'conflict');
    store(body);
    return example('POST /v1/hunts', { id: body.id });
  });

  await press(/^School yard/);
  expect(screen.queryByLabelText('Name in links')).toBeNull();
  await press('Create hunt');

  expect(location.pathname).toMatch(/^\/admin\/h\/party-\w{5}\/build$/);
});

test('an import shows its notes before the hunt is created', async () => {
  const notes = [{ item: 'Sunday', detail: 'tracks were not imported' }];
  server.on(
    'POST /v1/imports',
    example('POST /v1/imports', { document: { id: 'walk', clues: clues('oak') }, notes, making: undefined }),
  );
  await openNewHunt();

  await importFile('walk.gpx', '<gpx/>');
  expect(server.last('POST /v1/imports')).toMatchObject({ query: { name: 'walk.gpx' }, text: '<gpx/>' });
  expect(textOf(dialog('Import walk.gpx').getByRole('listitem'))).toBe('Sunday: tracks were not imported');
  expect(server.requests('POST /v1/hunts')).toEqual([]);

  await type('Title', 'Imported walk');
  await press('Create hunt');
  expect(stored()).toMatchObject({ id: 'imported-walk', title: 'Imported walk', clues: [{ id: 'oak' }] });
});

test('choosing one course of an IOF file imports the file again', async () => {
  server.on('POST /v1/imports', ({ query }) => {
    const controls = query.course === 'Short' ? clues('start', '31', 'finish') : clues('start', '31', '32', 'finish');
    const document = { id: 'park', finish_clue: 'finish', clues: controls };
    return example('POST /v1/imports', { document, courses: ['Short', 'Long'], making: undefined });
  });
  await openNewHunt();
  await importFile('park.xml');
  await type('Title', 'Park race');

  const courses = dialog().getByLabelText('Course');
  expect([...courses.children].map(textOf)).toEqual(['All courses, in one hunt', 'Short', 'Long']);
  await pick('Course', 'Short');
  expect(dialog().getByText(/It has 3 clues\./)).toBeVisible();
  expect(courses).toHaveValue('Short');

  await press('Create hunt');
  expect(stored()).toMatchObject({ id: 'park-race', finish_clue: 'finish', clues: { length: 3 } });
});

test('a quiz sheet continues in the form, and says itself what is being made', async () => {
  serveRecordedImport('quiz');
  await openNewHunt();

  await importFile('Science.csv');
  expect(server.last('POST /v1/imports').query).toMatchObject({ making: 'quiz' });
  expect(field('Name of the hunt')).toHaveValue('Science');
  expect(field('Canberra is right')).toBeChecked();
  expect(screen.getAllByLabelText(/^What column . becomes$/)).toHaveLength(6);
  expect(screen.queryByText(/Choose above each column/)).toBeNull();

  await press('Make my hunt');
  expect(stored().clues!.map(({ points }) => points)).toEqual([10, 10, 10]);
  await expectGoldenVersions('quiz-sheet');
});

const zipOf = (...names: string[]) =>
  zipSync(Object.fromEntries(names.map((name) => [name, strToU8('{}')]))) as Uint8Array<ArrayBuffer>;

test('a copy has no teams and results to include', async () => {
  await openNewHunt();
  await importFile('quiz-copy.zip', zipOf('hunt.yaml', 'manifest.json'));

  expect(dialog().getByRole('button', { name: 'Create hunt' })).toBeEnabled();
  expect(screen.queryByLabelText(/^Include teams and results/)).toBeNull();
});

test('an import names what it has dropped before it opens the hunt', async () => {
  const warnings = [{ path: 'prizes', detail: 'the prize "pin" was dropped' }];
  server.on('POST /v1/archives', example('POST /v1/archives', { hunt: 'fair', created: true, warnings }));
  await openNewHunt();
  store({ id: 'fair' });

  await importFile('fair.zip', zipOf('hunt.yaml', 'manifest.json'));
  await press('Create hunt');
  expect(dialog().getByRole('listitem')).toHaveTextContent('The prize "pin" was dropped');

  await press('Open the hunt');
  expect(location.pathname).toBe('/admin/h/fair/build');
});

test('an unchanged export does not open the hunt that it came from', async () => {
  server.on('POST /v1/archives', ({ query: { id = 'last-year' } }) =>
    example('POST /v1/archives', { hunt: id, created: id !== 'last-year' }),
  );
  await openNewHunt();
  store({ id: 'last-year-2' });

  await importFile('last-year.zip', zipOf('hunt.yaml', 'events.ndjson', 'manifest.json'));
  await user.click(screen.getByLabelText(/^Include teams and results/));
  await press('Create hunt');
  expect(dialog().getByRole('alert')).toHaveTextContent('This hunt already exists as “last-year”');
  expect(location.pathname).toBe('/admin/new/more');

  await press('Create hunt');
  expect(server.last('POST /v1/archives').query).toMatchObject({ id: 'last-year-2', results: 'true' });
  expect(location.pathname).toBe('/admin/h/last-year-2/build');
});
