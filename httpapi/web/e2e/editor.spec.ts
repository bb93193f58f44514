/** What the editor needs a browser for: the map, layout, files and the frame with the player app. */

import type { Locator, Page } from '@playwright/test';
import type { Cluster } from './cluster';
import { LAN_HOST } from './device';
import { expect, test } from './fixtures';
import { button, choosePeriod, createHunt, join, showAdvanced } from './player';

interface StoredClue {
  answers: { lon: number; radius_m: number }[];
}

async function storedClues(cluster: Cluster, hunt: string): Promise<StoredClue[]> {
  return (await cluster.api<{ document: { clues: StoredClue[] } }>('GET', `/hunts/${hunt}`)).document.clues;
}

const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });

async function save(page: Page) {
  await button(page, 'Save').click();
  await expect(button(page, 'Saved')).toBeVisible();
}

/** Drags an element to the right. */
async function drag(element: Locator, pixels: number) {
  const { mouse } = element.page();
  const { x, y, width, height } = (await element.boundingBox())!;
  await mouse.move(x + width / 2, y + height / 2);
  await mouse.down();
  await mouse.move(x + width / 2 + pixels, y + height / 2, { steps: 4 });
  await mouse.up();
}

async function upload(control: Locator, name: string, mimeType: string, content: string) {
  const [chooser] = await Promise.all([control.page().waitForEvent('filechooser'), control.click()]);
  await chooser.setFiles({ name, mimeType, buffer: Buffer.from(content) });
}

test.describe('at a public address', () => {
  test.use({ clusterOptions: { publicHost: LAN_HOST, https: true } });

  test('a teacher places stations with a phone, and the pages fit on it in German', async ({ cluster, organizer }) => {
    const phone = await organizer('/new/walk', {
      viewport: { width: 390, height: 844 },
      hasTouch: true,
      timezoneId: 'Europe/Zurich',
    });
    const { page } = phone;
    await phone.moveTo(47.2, 8.5);

    await test.step('create an outdoor hunt', async () => {
      await expect(page.getByRole('navigation', { name: 'Console' })).toBeHidden();
      await button(page, 'Make my hunt').click();
      await button(page, 'Use my position').click();
      await expect(page.getByText('Tap to add a station')).toBeVisible();
    });
    const hunt = /h\/([^/]+)\/build/.exec(page.url())![1]!;

    await test.step('add a station at the position of the phone, and two by tapping', async () => {
      await button(page, 'Add where I am').click();
      await expect(button(page, 'Pin of Clue 1')).toBeVisible();
      const map = page.getByRole('group', { name: 'Map of the stations' });
      await map.tap({ position: { x: 60, y: 120 } });
      await map.tap({ position: { x: 280, y: 390 } });
      await expect(page.getByRole('button', { name: /^Pin of/ })).toHaveCount(3);
      await save(page);

      expect(await cluster.api('GET', `/hunts/${hunt}`)).toMatchObject({ state: 'draft', time_zone: 'Europe/Zurich' });
      const [here, west, east] = await storedClues(cluster, hunt);
      expect(here).toMatchObject({ location: { lat: 47.2, lon: 8.5 } });
      expect(west!.answers[0]!.lon).toBeLessThan(8.5);
      expect(east!.answers[0]!.lon).toBeGreaterThan(8.5);
    });

    await test.step('the next steps are above the list of clues, and leave the room to a form', async () => {
      const nextStep = page.getByRole('link', { name: 'Go to the start' });
      await page.getByRole('button', { name: /^Edit.*Clue 3/ }).click();
      await expect(field(page, 'Title')).toHaveValue('');
      await expect(nextStep).toBeHidden();
      await button(page, 'Back to all clues').click();
      await expect(nextStep).toBeVisible();
    });

    await test.step('the long German labels fit in the editor and in the inbox', async () => {
      await phone.open(`/admin/h/${hunt}/build?lang=de`);
      await expect(button(page, 'Gespeichert')).toBeVisible();
      const help = (await page.locator('.page-help').boundingBox())!;
      const buttons = (await page.locator('.page-header > .row').boundingBox())!;
      expect(help.x + help.width).toBeLessThanOrEqual(buttons.x);

      // On a narrower phone, the title gives way to the buttons.
      await page.setViewportSize({ width: 340, height: 844 });
      await expect(page.getByRole('heading', { level: 1 })).toHaveCSS('clip-path', 'inset(50%)');
      await page.setViewportSize({ width: 390, height: 844 });

      await phone.open(`/admin/h/${hunt}/inbox?lang=de`);
      await expect(page.getByRole('button', { name: 'Rückgängig' })).toBeVisible();
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
    });
  });
});

test('a template comes with its files, and is edited by dragging, uploads and YAML', async ({ cluster, organizer }) => {
  const desktop = await organizer('/new/more');
  const { page } = desktop;

  await test.step('the map shows the picture of the template', async () => {
    await page.getByRole('button', { name: /^City trail/ }).click();
    await field(page, 'Title').fill('From template');
    await choosePeriod(page);
    await button(page, 'Create hunt').click();
    await expect(page.locator('.leaflet-image-layer')).toHaveJSProperty('naturalWidth', 1000);
  });

  await test.step('drag a pin and its radius', async () => {
    await page.getByRole('navigation', { name: 'Rounds and clues' }).getByText('The end of the pier').click();
    await drag(button(page, 'Pin of The end of the pier'), 30);
    await drag(page.getByTitle('Drag to change the radius'), 20);
  });

  await test.step('upload a file, and a picture that loses its metadata', async () => {
    await showAdvanced(page);
    await expect(page.getByRole('switch', { name: 'Advanced' }), 'room for its knob').toHaveCSS('width', '40px');
    await page.locator('summary', { hasText: 'Files' }).click();
    await upload(button(page, 'Add files'), 'tides.txt', 'text/plain', 'High at noon');
    await expect(field(page, 'File name')).toHaveValue('tides.txt');

    const drawing = '<svg xmlns="http://www.w3.org/2000/svg"></svg>';
    const withPosition = drawing.replace('><', '><metadata>47.2, 8.5</metadata><');
    const uploaded = page.waitForResponse(/\/media\?picture=true/);
    await upload(button(page, 'Add a picture').first(), 'pier.svg', 'image/svg+xml', withPosition);
    expect(await (await uploaded).json()).toMatchObject({ size: drawing.length });
    await expect(field(page, 'Task')).toHaveValue(/bollard\.\s+\[▣1\]\s*$/);
    await field(page, 'Description of [▣1]').fill('The pier');
    await desktop.audit('editor-map');
  });

  await test.step('the file has the changes of the form, and the form those of the file', async () => {
    await page.getByRole('radio', { name: 'File', exact: true }).check();
    const yaml = field(page, 'Hunt file');
    await expect(yaml).toHaveValue(/tides\.txt/);
    await expect(yaml).toHaveValue(/bollard\.\s+!\[The pier\]\(media:/);

    const text = await yaml.inputValue();
    await yaml.fill(text.replace('title: The end of the pier', 'title: The jetty\n    meta: {mine: 1}'));
    await expect(field(page, 'Title')).toHaveValue('The jetty');
    await field(page, 'Points').fill('35');
    await save(page);
  });

  await test.step('the button that chooses a color is not as wide as a field', async () => {
    await page.getByRole('navigation', { name: 'Rounds and clues' }).getByText('Hunt settings').click();
    await page.locator('summary', { hasText: 'Logo and color' }).click();
    await expect(page.getByLabel('Choose a color')).toHaveCSS('width', '56px');
  });

  const pier = (await storedClues(cluster, 'from-template'))[2]!;
  const checkIn = pier.answers[0]!;
  expect(pier).toMatchObject({
    points: 35,
    meta: { mine: 1 },
    location: { lon: checkIn.lon },
    files: [{ name: 'tides.txt' }],
  });
  expect(checkIn.lon).toBeGreaterThan(-2.0059);
  expect(checkIn.radius_m).toBeGreaterThan(30);
});

test('an organizer plays a draft in a frame, at a pretended place and time', async ({ cluster, organizer }) => {
  const place = (lat: number) => ({ location: { lat, lon: 8.5 }, answers: [{ kind: 'geo', lat, lon: 8.5 }] });
  const clues = [
    { id: 'gate', title: 'The gate', ...place(47.2) },
    { id: 'oak', title: 'The oak', ...place(47.21) },
    { id: 'shed', title: 'The shed', answers: [{ kind: 'code' }] },
    { id: 'dusk', title: 'At dusk', unlock: { after: '1h' }, answers: ['owl'] },
  ];
  await cluster.api('POST', '/hunts', { id: 'park', title: 'Park', state: 'draft', clues });
  const { page } = await organizer('/h/park/build');
  const app = page.frameLocator('iframe');
  async function pretend(menu: string, item: string | RegExp) {
    await button(page, menu).click();
    await page.getByRole('menuitem', { name: item }).click();
  }
  async function countSolves() {
    const path = '/hunts/park/teams/play-it-yourself/clues';
    const seen = await cluster.api<{ clues: { state: string }[] }>('GET', path);
    return seen.clues.filter(({ state }) => state === 'solved').length;
  }

  await button(page, 'Play it yourself').click();
  await expect(app.getByRole('link', { name: 'The oak' })).toBeVisible();
  await expect(app.getByRole('link', { name: 'At dusk' })).toBeHidden();

  await pretend('Stand at', 'The oak');
  await app.getByRole('link', { name: 'The oak' }).click();
  await app.getByRole('button', { name: 'I am here' }).click();
  await expect(app.getByRole('status').filter({ hasText: 'Correct!' })).toBeVisible();

  await pretend('Scan a sheet', 'The shed');
  await expect.poll(countSolves).toBe(2);

  await pretend('Let time pass', /^1\s*h/);
  await app.getByRole('navigation', { name: 'Sections' }).getByRole('link', { name: 'Clues' }).click();
  await expect(app.getByRole('link', { name: 'At dusk' })).toBeVisible();

  await pretend('More for the test team', 'Start over');
  await expect(app.getByRole('link', { name: 'At dusk' })).toBeHidden();
  expect(await countSolves()).toBe(0);
  expect(await cluster.api('GET', '/hunts/park')).toMatchObject({ state: 'draft' });
});

test('a corrected sheet changes only what it has, in a hunt with play', async ({ cluster, organizer }) => {
  const clues = [
    { id: 'sky', prompt: 'What color is the sky?', points: 30, answers: ['blue', 'azure'] },
    { id: 'snow', prompt: 'What falls in winter?', points: 10, answers: ['snow'] },
    { id: 'pet', prompt: 'Which pet purrs?', points: 10, answers: ['cat'] },
    { id: 'moon', prompt: 'Who was first on the moon?', points: 10, answers: ['Armstrong'] },
  ];
  const sheet = `question,answer,points
What color is the sky today?,blue,
What falls in winter?,snow,20
Name the animal that chases mice.,cat,
How many legs has a spider?,8,`;
  await cluster.api('POST', '/hunts', { id: 'pub', title: 'Pub quiz', ends_at: '2130-01-01T00:00:00Z', clues });
  await cluster.addTeam('pub', { id: 'red', name: 'Red Foxes' });
  for (const { id, answers } of clues) await cluster.cli('submit', 'pub', id, answers[0]!, '--team', 'red');

  const device = await organizer('/h/pub/build', { viewport: { width: 390, height: 844 } });
  const { page } = device;
  await button(page, 'More actions').click();
  await page.getByRole('menuitem', { name: 'Import' }).click();
  await upload(button(page, 'Choose a file'), 'quiz.csv', 'text/csv', sheet);
  await page.getByRole('radio', { name: 'Same clue' }).check();
  await expect(button(page, 'Import and save')).toBeDisabled();
  await device.audit('import-phone');

  await page.setViewportSize({ width: 1280, height: 1400 });
  await page.getByRole('radiogroup', { name: 'moon' }).getByRole('radio', { name: 'Remove' }).check();
  await expect(page.getByRole('listitem').filter({ hasText: 'Removed' })).toContainText('moon');
  await device.audit('import-desktop');
  await button(page, 'Import and save').click();

  // The 20 points change a result.
  await page.getByRole('dialog').filter({ hasText: 'Red Foxes' }).getByRole('button').last().click();
  await expect(button(page, 'Saved')).toBeVisible();
  expect(await storedClues(cluster, 'pub')).toMatchObject([
    { ...clues[0], prompt: 'What color is the sky today?' },
    { id: 'snow', points: 20 },
    { id: 'pet', prompt: 'Name the animal that chases mice.' },
    { answers: ['8'], points: 10 },
  ]);
  expect(await cluster.api('GET', '/hunts/pub')).toMatchObject({ ends_at: expect.stringContaining('2130') });
  expect(await cluster.api('GET', '/hunts/pub/teams/red')).toMatchObject({ score: 70 });
});

test('a rejudge names the right answers that have no position', async ({ cluster, organizer }) => {
  const oak = { id: 'oak', title: 'The old oak', points: 10, answers: ['acorn'] };
  const hunt = { id: 'woods', title: 'Woods', clues: [oak] };
  await createHunt(cluster, hunt);
  await cluster.addTeam('woods', { id: 'owls', name: 'Owls' });
  await cluster.api('POST', '/hunts/woods/teams/owls/submissions', { clue: 'oak', answer: 'squirrel' });
  const corrected = { ...oak, answers: ['squirrel'], location: { lat: 50, lon: 8, required_within_m: 50 } };
  await cluster.api('PUT', '/hunts/woods', { ...hunt, clues: [corrected] }, { 'If-Match': '*' });

  const parent = await organizer('/h/woods/results');
  const { page } = parent;
  await button(page, 'Rejudge').click();
  await expect(page.getByRole('list', { name: '1 right answer does not count' })).toHaveText(/Owls.*squirrel/);
  await parent.audit('rejudge-without-position');
  await page.setViewportSize({ width: 390, height: 844 });
  await parent.audit('rejudge-without-position-phone');
});

test('a teacher corrects a key, and takes away the points of the wrong choice', async ({
  cluster,
  device,
  organizer,
}) => {
  const choices = [
    { id: 'a', text: 'Oxygen' },
    { id: 'b', text: 'Nitrogen' },
  ];
  const air = {
    id: 'air',
    title: 'Air',
    prompt: 'Which gas is most of the air?',
    points: 10,
    choices,
    answers: [{ kind: 'choice', value: 'a' }],
    attempts: { limit: 1, then: 'continue' },
  };
  const card = await createHunt(cluster, { id: 'gases', title: 'Gases', clues: [air, { id: 'ice', answers: ['0'] }] });
  await cluster.addTeam('gases', { id: 'ben', name: 'Ben' });
  await cluster.api('POST', '/hunts/gases/teams/ben/submissions', { clue: 'air', answer: 'b' });
  const pupil = await device('pupil');
  await join(pupil, 'gases', card);
  await pupil.page.getByRole('link', { name: 'Air' }).click();
  await pupil.page.getByRole('radio', { name: 'Oxygen' }).check();
  await button(pupil.page, 'Submit choice').click();
  await expect(pupil.page.getByText('Correct!').first()).toBeVisible();

  const teacher = await organizer('/h/gases/build?clue=air');
  const { page } = teacher;
  await page.getByLabel('Choice 2 is right').check();
  await button(page, 'Save').click();
  const dialog = page.getByRole('dialog');
  await expect(dialog.getByRole('list', { name: 'What would change' })).toHaveText(/Otters.*Oxygen/);
  await teacher.audit('rejudge-question');

  await page.setViewportSize({ width: 390, height: 844 });
  await expect(dialog.getByRole('table')).toContainText('Otters');
  await teacher.audit('rejudge-question-phone');
  await button(dialog, 'The key was wrong').click();
  await expect(page.getByText('Rejudged: 2 changes.')).toBeVisible();

  await expect(pupil.page.getByText('No longer counts')).toBeVisible();
  await expect(pupil.page.getByText('Correct!')).toHaveCount(0);
  await pupil.audit('rejudge-pupil');
  const report = await cluster.api<{ clues: unknown[] }>('GET', '/hunts/gases/report');
  expect(report.clues[0]).toMatchObject({ clue: 'air', wrong: 1, wrong_answers: [{ answer_text: 'Oxygen' }] });

  await test.step('the right choice in other words remains the choice that Ben made', async () => {
    const sameMeaning = page.getByLabel('Means the same as “Nitrogen”');
    await page.setViewportSize({ width: 1280, height: 800 });
    await page.reload();
    await page.getByLabel('Choice 2', { exact: true }).fill('N2');
    await sameMeaning.check();
    await button(page, 'Save').click();
    await expect(sameMeaning).toBeHidden();
    const guesses = await cluster.api('GET', '/hunts/gases/teams/ben/submissions');
    expect(guesses).toMatchObject({ submissions: [{ answer_text: 'N2' }] });
  });
});
