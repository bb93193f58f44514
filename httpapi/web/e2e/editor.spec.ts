import type { Page } from '@playwright/test';
import type { Schemas } from '../src/data/model';
import type { Cluster } from './cluster';
import { expect, test } from './fixtures';
import { showAdvanced } from './player';

interface Stored {
  title: string;
  clues: { id: string; title: string; prompt?: string; points?: number; [field: string]: unknown }[];
}

async function stored(cluster: Cluster, hunt: string): Promise<Stored> {
  return (await cluster.api<{ document: Stored }>('GET', `/hunts/${hunt}`)).document;
}

const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true });
const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });
const view = (page: Page, name: string) => page.getByRole('radio', { name, exact: true }).check();
const section = (page: Page, name: string) => page.locator('summary', { hasText: name }).click();
const pick = (page: Page, name: string) =>
  page.getByRole('navigation', { name: 'Rounds and clues' }).getByRole('button', { name }).click();

async function save(page: Page) {
  await button(page, 'Save').click();
  await expect(button(page, 'Saved')).toBeVisible();
}

test('a teacher builds five stations on the map, outdoors on a phone', async ({ cluster, organizer }) => {
  const phone = await organizer('/new', {
    viewport: { width: 390, height: 844 },
    hasTouch: true,
    timezoneId: 'Europe/Zurich',
  });
  const { page } = phone;
  await phone.moveTo(47.2, 8.5);
  await page.getByRole('radio', { name: 'Outdoors' }).check();
  await field(page, 'Name of the hunt').fill('Schoolyard Trail');
  await button(page, 'Make my hunt').click();
  await button(page, 'Use my position').click();
  await expect(page.getByText('Tap to add a station')).toBeVisible();
  const [id] = /schoolyard-trail-\w+/.exec(page.url())!;
  expect(await cluster.api('GET', `/hunts/${id}`)).toMatchObject({
    clock: { grace: '5m0s' },
    time_zone: 'Europe/Zurich',
  });

  await button(page, 'Add where I am').click();
  await expect(button(page, 'Pin of Station 1')).toBeVisible();
  const map = page.getByRole('group', { name: 'Map of the stations' });
  for (const [x, y] of [
    [60, 120],
    [300, 140],
    [70, 380],
  ] as const)
    await map.tap({ position: { x, y } });
  await page.getByLabel('Kind of new stations').selectOption('Question');
  await map.tap({ position: { x: 280, y: 390 } });
  await expect(button(page, /^Pin of/)).toHaveCount(5);

  // The question has no answer yet. Its error leads to the field.
  await button(page, 'Save').click();
  await page.getByRole('dialog').getByRole('button', { name: 'Station 5 › Answers' }).click();
  await expect(field(page, 'Text')).toBeFocused();
  await expect(field(page, 'Text')).toHaveAttribute('aria-invalid', 'true');
  await field(page, 'Text').fill('Oak');
  await field(page, 'Task').fill('Which [b]tree[/b] is this?');

  page.once('dialog', (warning) => void warning.accept());
  await page.reload();
  await expect(field(page, 'Text')).toHaveValue('Oak');
  await section(page, 'Try an answer');
  await field(page, 'Guess').fill('OAK!');
  await button(page, 'Try').click();
  await expect(page.getByText('Correct', { exact: true })).toBeVisible();
  await phone.audit('editor-phone-form');
  await view(page, 'Preview');
  await expect(page.getByRole('group', { name: 'What teams see' })).toContainText('Which tree is this?');
  await save(page);

  const { clues } = await stored(cluster, id);
  expect(clues).toHaveLength(5);
  expect(clues[0]).toMatchObject({
    location: { lat: 47.2, lon: 8.5 },
    answers: [
      { kind: 'geo', lat: 47.2, lon: 8.5 },
      { kind: 'code', value: expect.any(String) },
    ],
  });
  expect((await cluster.api<Schemas['Hunt']>('GET', `/hunts/${id}`)).state).toBe('draft');

  const sheets = phone.context.waitForEvent('page');
  await button(page, 'More actions').click();
  await page.getByRole('menuitem', { name: 'Print station sheets' }).click();
  await expect((await sheets).locator('body')).toContainText((clues[0]!.answers as { value: string }[])[1]!.value);
});

test('a template comes with its files, and is edited on the map and as YAML', async ({ cluster, organizer }) => {
  const desktop = await organizer('/new');
  const { page } = desktop;
  await button(page, /^City trail/).click();
  await field(page, 'Name in links').fill('from-template');
  await button(page, 'Create hunt').click();
  await expect(page.locator('.leaflet-image-layer')).toHaveJSProperty('naturalWidth', 1000);

  async function drag(selector: ReturnType<Page['locator']>, dx: number) {
    const { x, y, width, height } = (await selector.boundingBox())!;
    await page.mouse.move(x + width / 2, y + height / 2);
    await page.mouse.down();
    await page.mouse.move(x + width / 2 + dx, y + height / 2, { steps: 4 });
    await page.mouse.up();
  }
  await pick(page, 'The end of the pier');
  await drag(button(page, 'Pin of The end of the pier'), 30);
  await drag(page.getByTitle('Drag to change the radius'), 20);
  const chooser = page.waitForEvent('filechooser');
  await showAdvanced(page);
  await section(page, 'Files');
  await button(page, 'Add files').click();
  await (await chooser).setFiles({ name: 'tides.txt', mimeType: 'text/plain', buffer: Buffer.from('High at noon') });
  await expect(field(page, 'File name')).toHaveValue('tides.txt');
  await desktop.audit('editor-map');

  const pictureChooser = page.waitForEvent('filechooser');
  const uploaded = page.waitForResponse(/\/media\?picture=true/);
  await button(page, 'Add a picture').first().click();
  const drawing = '<svg xmlns="http://www.w3.org/2000/svg"></svg>';
  const buffer = Buffer.from(drawing.replace('><', '><metadata>47.2, 8.5</metadata><'));
  await (await pictureChooser).setFiles({ name: 'pier.svg', mimeType: 'image/svg+xml', buffer });
  expect(await (await uploaded).json()).toMatchObject({ size: drawing.length });
  await expect(field(page, 'Task')).toHaveValue(/bollard\.\s+\[▣1\]\s*$/);
  await field(page, 'Description of [▣1]').fill('The pier');

  await view(page, 'File');
  const yaml = field(page, 'Hunt file');
  await expect(yaml).toHaveValue(/tides\.txt/);
  await expect(yaml).toHaveValue(/bollard\.\s+!\[The pier\]\(media:/);
  const text = await yaml.inputValue();
  await yaml.fill(`${text}title: [`);
  await expect(page.getByText('The hunt file could not be read')).toBeVisible();
  await yaml.fill(
    text
      .replace('- id: flags\n', '- id: flags\n    unlock: ghost\n')
      .replace('- id: pier\n', '- id: pier\n    unlock: regatta\n')
      .replace('- id: portrait\n', '- id: portrait\n    unlock: pier\n')
      .replace('- id: regatta\n', '- id: regatta\n    unlock: pier\n'),
  );
  const line = text.split('\n').findIndex((line) => line.endsWith('- id: flags')) + 2;
  await expect(button(page, new RegExp(`^Line ${line} .*there is no clue "ghost"`))).toBeVisible();
  await view(page, 'Unlocks');
  await expect(button(page, 'The end of the pier In a cycle')).toBeVisible();
  await expect(button(page, 'ghost Does not exist')).toBeVisible();
  await expect(button(page, 'The fountain Never unlocks')).toBeVisible();
  await desktop.audit('editor-graph');
  await button(page, 'Undo').click();

  await view(page, 'File');
  await expect(yaml).toHaveValue(text);
  await yaml.fill(text.replace('title: The end of the pier', 'title: The jetty\n    meta: {mine: 1}'));
  await expect(field(page, 'Title')).toHaveValue('The jetty');
  await field(page, 'Points').fill('35');
  await save(page);
  const pier = (await stored(cluster, 'from-template')).clues[2]!;
  const [checkIn] = pier.answers as { lon: number; radius_m: number }[];
  expect(pier).toMatchObject({
    points: 35,
    meta: { mine: 1 },
    location: { lon: checkIn!.lon },
    files: [{ name: 'tides.txt' }],
  });
  expect(checkIn!.lon).toBeGreaterThan(-2.0059);
  expect(checkIn!.radius_m).toBeGreaterThan(30);
});

test('an import shows its notes before the hunt is created', async ({ cluster, organizer }) => {
  const { page } = await organizer('/new');
  const gpx = `<gpx version="1.1" xmlns="http://www.topografix.com/GPX/1/1"><wpt lat="47.2" lon="8.5"><name>Oak</name></wpt>
    <trk><trkseg><trkpt lat="47.2" lon="8.5"/><trkpt lat="47.21" lon="8.5"/></trkseg></trk></gpx>`;
  await page
    .locator('input[type=file]')
    .setInputFiles({ name: 'walk.gpx', mimeType: 'text/xml', buffer: Buffer.from(gpx) });
  await expect(page.getByRole('dialog').getByRole('listitem').filter({ hasText: /track/i })).toBeVisible();
  await field(page, 'Title').fill('Imported walk');
  await button(page, 'Create hunt').click();
  await expect(button(page, 'Pin of Oak')).toBeVisible();
  expect((await stored(cluster, 'imported-walk')).clues).toHaveLength(1);
});

test('one course of an IOF file becomes a timed race', async ({ cluster, organizer }) => {
  const { page } = await organizer('/new');
  const control = (id: string, i: number) => `<Control><Id>${id}</Id><Position lat="47.2${i}" lng="8.5"/></Control>`;
  const visit = (type: string, id: string) => `<CourseControl type="${type}"><Control>${id}</Control></CourseControl>`;
  const course = (name: string, ...ids: string[]) =>
    `<Course><Name>${name}</Name>${visit('Start', 'S')}${ids.map((id) => visit('Control', id)).join('')}${visit('Finish', 'F')}</Course>`;
  const xml = `<CourseData xmlns="http://www.orienteering.org/datastandard/3.0" iofVersion="3.0"><RaceCourseData>
    ${['S', '31', '32', 'F'].map(control).join('')}${course('Short', '31')}${course('Long', '31', '32')}
    </RaceCourseData></CourseData>`;
  await page
    .locator('input[type=file]')
    .setInputFiles({ name: 'park.xml', mimeType: 'text/xml', buffer: Buffer.from(xml) });
  await field(page, 'Title').fill('Park race');
  const courses = page.getByRole('combobox', { name: 'Course' });
  await expect(courses.getByRole('option')).toHaveText([/^All courses/, 'Short', 'Long']);
  await courses.selectOption('Short');
  await expect(page.getByText('It has 3 clues.')).toBeVisible();
  await expect(courses).toHaveValue('Short');
  await button(page, 'Create hunt').click();
  await page.waitForURL(/park-race\/build/);
  expect(await stored(cluster, 'park-race')).toMatchObject({ finish_clue: expect.any(String), clues: { length: 3 } });
});

test('signing out discards unsaved answers', async ({ cluster, organizer }) => {
  await cluster.api('POST', '/hunts', { id: 'quiz', clues: [{ id: 'door', answers: ['sesame'] }] });
  const { page } = await organizer('/h/quiz/build?clue=door&view=edit');
  const storage = () => page.evaluate(() => JSON.stringify([localStorage, sessionStorage]));
  await field(page, 'Text').fill('mellon');
  await expect.poll(storage).toContain('mellon');
  await page.getByRole('button', { name: 'account and settings' }).click();
  await expect(page.getByText('Signing out discards your unsaved changes to quiz.')).toBeVisible();
  await button(page, 'Sign out').click();
  await expect(page.getByLabel('Token or sign-in link')).toBeVisible();
  await expect.poll(storage).not.toMatch(/mellon|sesame/);
});

test('two editors never overwrite each other', async ({ cluster, organizer }) => {
  const clues = ['gate', 'well'].map((id) => ({ id, title: `The ${id}`, points: 10, answers: [id] }));
  await cluster.api('POST', '/hunts', { id: 'shared', title: 'Shared', clues });
  await cluster.addTeam('shared', { id: 'red', name: 'Red Foxes' });
  await cluster.api('POST', '/hunts/shared/teams/red/submissions', { clue: 'gate', answer: 'portal' });
  const second = await organizer('/h/shared/build?clue=gate', { name: 'bea' });
  const [ann, bea] = [(await organizer('/h/shared/build?clue=gate', { name: 'ann' })).page, second.page];

  // Different fields of one clue, and a change of state, which also makes a new version.
  await field(ann, 'Task').fill('By Ann');
  await field(bea, 'Points').fill('25');
  await save(ann);
  await cluster.api('POST', '/hunts/shared/state', { state: 'paused' });
  await save(bea);
  await expect(field(bea, 'Task')).toHaveValue('By Ann');
  await expect(field(ann, 'Points')).toHaveValue('25');

  await field(ann, 'Title').fill('Ann’s gate');
  await field(ann, 'Points').fill('30');
  await field(bea, 'Title').fill('Bea’s gate');
  await field(bea, 'Points').fill('40');
  await field(bea, 'Text').fill('portal');
  await save(ann);
  await button(bea, 'Save').click();
  await expect(button(bea, 'Merge and save')).toBeDisabled();
  expect((await stored(cluster, 'shared')).clues[0]).toMatchObject({ title: 'Ann’s gate', points: 30 });
  await bea.getByRole('radio', { name: 'Theirs Ann’s gate' }).check();
  await bea.getByRole('radio', { name: 'Yours 40' }).check();
  await second.audit('editor-conflict');
  await button(bea, 'Merge and save').click();
  await expect(button(bea, 'Saved')).toBeVisible();
  expect((await stored(cluster, 'shared')).clues).toEqual([
    { id: 'gate', title: 'Ann’s gate', prompt: 'By Ann', points: 40, answers: ['portal'] },
    clues[1],
  ]);

  await button(bea, 'Preview rejudge').click();
  await expect(bea.getByRole('dialog').getByRole('combobox', { name: 'Clue' })).toHaveValue('');
  await expect(bea.getByRole('dialog')).toContainText('Red Foxes');
});

test('a race gets divisions, a shared station and prices, and a solved clue is deleted', async ({
  cluster,
  organizer,
}) => {
  const clues = [
    { id: 'steps', title: 'The steps', points: 10, answers: [{ kind: 'number', value: 7 }], attempts: { limit: 3 } },
    { id: 'gate', title: 'The gate', points: 20, answers: ['friend'] },
    { id: 'again', title: 'Once more', answers: [{ kind: 'code' }], location: { lat: 47.2, lon: 8.5 } },
  ];
  await cluster.api('POST', '/hunts', { id: 'relay', clues });
  await cluster.addTeam('relay', { id: 'red', name: 'Red Foxes' });
  await cluster.api('POST', '/hunts/relay/teams/red/submissions', { clue: 'gate', answer: 'friend' });
  const { page } = await organizer('/h/relay/build?clue=steps&lang=en', { locale: 'de-DE' });
  await field(page, 'Number').fill('3,5');
  await field(page, 'Points').fill('1.000');
  await section(page, 'Attempts');
  await field(page, 'Penalty for each').fill('1,5');

  await page.getByLabel('Kind of new stations').selectOption('QR code for several clues');
  await page.getByRole('group', { name: 'Map of the stations' }).click({ position: { x: 80, y: 200 } });
  await expect(button(page, 'Shared station Station 4')).toBeVisible();
  await pick(page, 'Once more');
  await page.getByRole('combobox', { name: 'Station', exact: true }).selectOption('Station 4');
  await pick(page, 'Hunt settings');
  await showAdvanced(page);
  await section(page, 'Divisions');
  await button(page, 'Add a division').click();
  await field(page, 'Name of the division').fill('Under 14');

  await pick(page, 'The gate');
  await button(page, 'Actions for this clue').click();
  await page.getByRole('menuitem', { name: 'Delete' }).click();
  await expect(page.getByRole('dialog')).toContainText('1 team solved this. Keep or remove its points?');
  await button(page, 'Delete and remove the points').click();
  await save(page);
  const hunt = await stored(cluster, 'relay');
  const answers = [{ kind: 'code', station: hunt.clues[2]!.id }];
  expect(hunt).toMatchObject({
    divisions: [{ id: 'under-14', title: 'Under 14' }],
    stations: [{ code: expect.any(String), lat: expect.any(Number) }],
    clues: [{ points: 1000, answers: [{ value: 3.5 }], attempts: { penalty: '1m30s' } }, { answers }, { answers }],
  });
  const score = async () => (await cluster.api<Schemas['Team']>('GET', '/hunts/relay/teams/red')).score;
  await expect.poll(score).toBe(0);
  await button(page, 'Undo').click();
  await save(page);
  await expect.poll(score).toBe(20);
});

test('a finding of the rehearsal leads to its setting, and goes once that is changed', async ({
  cluster,
  organizer,
}) => {
  const clues = [
    { id: 'gate', title: 'The gate', round: 'route', answers: ['friend'], skip: { cost: 50 } },
    { id: 'home', title: 'Home', round: 'route', answers: ['kelp'] },
  ];
  const race = { ranking: ['elapsed'], finish_clue: 'home', clock: { start: 'team' } };
  await cluster.api('POST', '/hunts', { id: 'shortcut', ...race, rounds: [{ id: 'route', order: 'fixed' }], clues });
  const { page } = await organizer('/h/shortcut/build');
  await button(page, /^Rehearse: \d finding/).click();
  await expect(page.getByRole('dialog')).toContainText('A fast team needs about');
  await page.getByRole('link', { name: 'The gate › Skipping' }).first().click();
  await expect(page.getByRole('checkbox', { name: 'Teams may give up this clue' })).toBeInViewport();
  await page.getByRole('checkbox', { name: 'Teams may give up this clue' }).uncheck();
  await button(page, 'Rehearse').click();
  await expect(page.getByRole('dialog')).toContainText('found nothing that would go wrong');
});

test('the start of an offline hunt says that arrival decides, unless it does not', async ({ cluster, organizer }) => {
  const hunt = {
    id: 'glen',
    state: 'draft',
    offline: 'all',
    clues: [{ id: 'riddle', title: 'A riddle', points: 1, answers: ['echo'] }],
  };
  await cluster.api('POST', '/hunts', hunt);
  const { page } = await organizer('/h/glen/live');
  const start = page.getByRole('button', { name: /^Start/ }).first();
  const dialog = page.getByRole('dialog');
  await start.click();
  await expect(dialog).toContainText('the first team to get a signal wins');

  await cluster.api('POST', '/hunts', { ...hunt, id: 'moor', clock: { offline_times: 'claimed' } });
  await page.goto(page.url().replace('/glen/', '/moor/'));
  await start.click();
  await expect(dialog).not.toContainText('the first team to get a signal wins');
});

test('an organizer makes a trail work without a signal, and sees downloads and reported times', async ({
  cluster,
  organizer,
}) => {
  const clues = [
    { id: 'gate', title: 'The gate', points: 1, answers: [{ kind: 'code', value: 'PARK-2026' }] },
    {
      id: 'oak',
      title: 'The oak',
      points: 1,
      unlock: 'gate',
      location: { lat: 47, lon: 8 },
      arrive: { within_m: 30 },
      answers: [{ kind: 'code' }],
    },
    { id: 'riddle', title: 'A riddle', points: 1, answers: ['echo'] },
  ];
  await cluster.api('POST', '/hunts', { id: 'gorge', clues });
  const { page } = await organizer('/h/gorge/build?view=edit');
  await pick(page, 'Hunt settings');
  await section(page, 'Without a signal');
  await page.getByRole('radio', { name: 'QR codes keep working' }).check();
  await expect(page.getByText('Holds up 1 later clue')).toBeVisible();
  await button(page, 'Generate the code').click();
  await button(page, 'Arrive by QR code').click();
  await page.getByRole('radio', { name: 'At the time that the phone reports' }).check();
  await expect(page.getByText('Clues that work without a signal: 2 of 3')).toBeVisible();
  await save(page);
  const { offline } = await cluster.api<Schemas['Validation']>(
    'POST',
    '/hunts:validate',
    await stored(cluster, 'gorge'),
  );
  expect(offline?.map(({ obstacles }) => obstacles.length)).toEqual([0, 0, 1]);

  await cluster.addTeam('gorge', { id: 'herons', name: 'Herons' });
  await cluster.addTeam('gorge', { id: 'otters', name: 'Otters' });
  const team = '/hunts/gorge/teams/otters';
  const { pack, contact } = await cluster.api<Schemas['Checkpoint']>('GET', `${team}/checkpoint`);
  await cluster.api('PUT', `${team}/pack/receipt`, { pack });
  const queued = { contact, phone: 'p', claimed_at: new Date().toISOString() };
  await page.getByRole('link', { name: 'Teams', exact: true }).click();
  await expect(page.getByText('Teams ready to play without a signal: 1 of 2')).toBeVisible();
  await expect(page.getByText('Not downloaded yet')).toContainText('Herons');
  await cluster.api('POST', `${team}/submissions`, { clue: 'riddle', answer: 'echo', ...queued });
  await page.getByRole('link', { name: 'Results', exact: true }).click();
  await expect(page.getByRole('row', { name: 'Otters' }).first()).toContainText('1 reported time');
  await page.getByRole('link', { name: 'Otters' }).first().click();
  await expect(page.getByText('Reported time', { exact: true })).toBeVisible();
});

test('an unchanged export does not open the hunt that it came from', async ({ cluster, organizer }) => {
  await cluster.api('POST', '/hunts', { id: 'last-year', clues: [{ id: 'door', answers: ['sesame'] }] });
  await cluster.api('POST', '/hunts/last-year/state', { state: 'closed' });
  const file = `${cluster.dir}/last-year.zip`;
  await cluster.cli('hunt', 'export', 'last-year', '-f', file);
  const { page } = await organizer('/new');
  await page.locator('input[type=file]').setInputFiles(file);
  await button(page, 'Create hunt').click();
  await expect(page.getByRole('alert')).toContainText('This hunt already exists as “last-year”');
  await button(page, 'Create hunt').click();
  await page.waitForURL(/last-year-2\/build/);
});
