import type { Page } from '@playwright/test';
import { LAN_HOST } from './device';
import { expect, onEmptyServer } from './fixtures';
import { print } from './paper';
import { button, join, paste } from './player';

const test = onEmptyServer(LAN_HOST);

const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });
const outline = (page: Page) => page.getByRole('navigation', { name: 'Rounds and clues' });

/** Counts the inputs of the form, also those in sections that are closed. */
const inputs = (page: Page) => page.locator('.editor-form :is(input:not([type=file]), select, textarea)').count();

const BIRTHDAY = `1. What has keys but opens no door? - piano
2. Roses are red, violets are blue,
the next clue is waiting inside a shoe.
3. 2*3*4 = 24
4. # of candles on the cake? | 8
5. 1984. That was when Grandma got her...? -> bicycle; bike
6. The treasure is under the trampoline`;

// The test calls neither the API nor the command line.
test('a parent pastes six clues, and the first team at the treasure wins', async ({ cluster, device }) => {
  test.slow();
  const parent = await device('parent', { viewport: { width: 1280, height: 800 }, hasTouch: false });
  const desk = parent.page;
  let clicks = 0;
  await desk.exposeFunction('countClick', () => clicks++);
  await desk.addInitScript(`addEventListener('click', () => countClick(), true)`);

  await desk.goto(`${cluster.publicUrl}/admin#token=${cluster.adminToken}`);
  await desk.getByRole('link', { name: 'Create your first hunt' }).click();
  await field(desk, 'Clue 1').click();
  await parent.audit('new-hunt-empty');
  await paste(desk, BIRTHDAY);
  await expect(field(desk, 'Answer 5')).toHaveValue('bicycle; bike');
  await parent.audit('new-hunt');
  await button(desk, 'Make my hunt').click();
  const sheet = await print(button(desk, 'Print station sheets'), cluster.dir);
  const card = await print(button(desk, 'Print team cards'), cluster.dir);
  expect(clicks, 'clicks to the sheets and the cards').toBeLessThanOrEqual(8); // each page then has a button Print

  await test.step('the editor shows only what the hunt uses', async () => {
    await expect(desk.getByRole('switch', { name: 'Advanced' })).not.toBeChecked();
    await expect(desk.getByRole('navigation', { name: 'Console' }).getByRole('link', { name: 'Gallery' })).toBeHidden();
    await expect(desk.getByRole('radio', { name: /^(Map|File)$/ })).toHaveCount(0);
    await parent.audit('editor-settings');
    expect(await inputs(desk), 'inputs of the hunt').toBeLessThanOrEqual(15);

    await outline(desk).getByRole('button', { name: 'Clue 3' }).click();
    await expect(field(desk, 'Task')).toHaveValue('2*3*4');
    expect(await inputs(desk), 'inputs of a clue').toBeLessThanOrEqual(10);
    await field(desk, 'Task').selectText();
    await button(desk, 'Bold').first().click();
    await expect(desk.getByRole('group', { name: 'What teams see' }).locator('strong, b')).toContainText(['2*3*4']);
    await parent.audit('editor-clue');
    await button(desk, 'Save').click();
    await expect(button(desk, 'Saved')).toBeVisible();
    await expect(desk.getByRole('button', { name: /warning|finding/ })).toHaveCount(0);
  });

  const [foxes, owls] = [(await device('foxes')).page, (await device('owls')).page];
  for (const [page, name] of [[foxes, 'Foxes'] as const, [owls, 'Owls'] as const]) {
    await page.goto(card(name));
    await button(page, 'Join team').click();
    await expect(button(page, 'Live')).toBeVisible();
  }
  await desk.getByRole('link', { name: 'Go to the start' }).click();
  await button(desk, 'Start now').click();
  await button(desk.getByRole('dialog'), 'Start now').click();

  /** Opens the team's current clue, checks its text, and answers it or scans its sheet. */
  async function solve(page: Page, n: number, text: string, answer?: string) {
    const main = page.getByRole('main');
    await page.getByRole('navigation', { name: 'Sections' }).getByRole('link', { name: 'Clues' }).click();
    await main
      .getByRole('link', { name: `Clue ${n}` })
      .first()
      .click();
    await expect.poll(() => main.innerText()).toContain(text);
    if (n < 6) await expect(main).not.toContainText('trampoline');
    if (answer) await field(page, 'Your answer').fill(answer);
    else await page.goto(sheet(`Clue ${n}`));
    await button(page, answer ? 'Submit' : 'Send code').click();
    await expect(page.getByRole('status').filter({ hasText: 'Correct!' })).toBeVisible();
  }
  const POEM = 'Roses are red, violets are blue,\nthe next clue is waiting inside a shoe.';
  for (const [page, piano, eight] of [[foxes, 'pianno', '8'] as const, [owls, 'A Piano', 'eight'] as const]) {
    await solve(page, 1, 'What has keys but opens no door?', piano);
    await solve(page, 2, POEM);
    await solve(page, 3, '2*3*4', '24');
    await solve(page, 4, '# of candles on the cake?', eight);
    await solve(page, 5, '1984. That was when', 'bike');
  }
  await solve(owls, 6, 'The treasure is under the trampoline');
  await solve(foxes, 6, 'The treasure is under the trampoline');

  await desk.getByRole('navigation', { name: 'Console' }).getByRole('link', { name: 'Results' }).click();
  await expect(desk.getByRole('table', { name: 'Standings' }).getByRole('row')).toHaveText([
    /Rank/,
    /^1.*Owls.*60$/,
    /^2.*Foxes.*60$/,
  ]);
});

test('a quiz is typed on a phone, and a choice gets one attempt', async ({ cluster, organizer }) => {
  const phone = await organizer('/new', { viewport: { width: 390, height: 844 }, hasTouch: true });
  const { page } = phone;
  await page.getByRole('radio', { name: 'Any order' }).check();
  await page.getByRole('radio', { name: 'Online' }).check();
  await page.getByRole('radio', { name: 'Anyone' }).check();
  await expect(page.getByRole('navigation', { name: 'Console' })).toBeHidden();
  await phone.audit('new-hunt-phone');
  await field(page, 'Clue 1').focus();
  await paste(page, 'Twinkle, twinkle,\nlittle what?');
  await button(page, 'Keep it as one clue').click();
  await field(page, 'Answer 1').fill('star');
  await page.keyboard.press('Enter');
  await page.keyboard.type('Which is larger?');
  await phone.audit('new-hunt-phone-list');
  await button(page, 'Make my hunt').click();

  await expect(page.getByRole('link', { name: 'Invite players' })).toBeVisible();
  await expect(button(page, 'Print station sheets')).toBeHidden();
  await expect(page.locator('.editor-number')).toHaveText(['', '']);
  await phone.audit('editor-phone-outline');
  await outline(page).getByRole('button', { name: 'Clue 2' }).click();
  await expect(page.getByRole('link', { name: 'Invite players' })).toBeHidden();
  await page.getByLabel('Kind of answer').selectOption('Multiple choice');
  await field(page, 'Choice 1').fill('The moon');
  await field(page, 'Choice 2').fill('The sun');
  await page.getByRole('radio', { name: 'Choice 2 is right' }).check();
  await phone.audit('editor-phone-choice');
  await button(page, 'Save').click();
  await expect(button(page, 'Saved')).toBeVisible();

  const id = /h\/([^/]+)\/build/.exec(page.url())![1];
  const { document } = await cluster.api<{ document: object }>('GET', `/hunts/${id}`);
  expect(document).not.toHaveProperty('order');
  expect(document).toMatchObject({
    languages: ['en'],
    matching: 'forgiving',
    registration: 'open',
    clues: [{ answers: ['star'] }, { attempts: { limit: 1, then: 'continue' } }],
  });

  await test.step('in German, the header fits and the list shows the tasks', async () => {
    await page.goto(`${page.url().split('?')[0]}?lang=de`);
    await expect(button(page, 'Gespeichert')).toBeVisible();
    await expect(page.locator('.editor-excerpt')).toHaveText(['Twinkle, twinkle,', 'Which is larger?']);
    const help = (await page.locator('.page-help').boundingBox())!;
    const buttons = (await page.locator('.page-header > .row').boundingBox())!;
    expect(help.x + help.width).toBeLessThanOrEqual(buttons.x);
    await expect(page.getByRole('heading', { level: 1 })).toHaveCSS('clip-path', 'inset(50%)');
  });
});

test('an organizer plays a draft beside the editor, and pretends to walk, scan and wait', async ({
  cluster,
  device,
  organizer,
}) => {
  const place = (lat: number) => ({ location: { lat, lon: 8.5 }, answers: [{ kind: 'geo', lat, lon: 8.5 }] });
  const clues = [
    { id: 'gate', title: 'The gate', ...place(47.2) },
    { id: 'oak', title: 'The oak', ...place(47.21) },
    { id: 'shed', title: 'The shed', answers: [{ kind: 'code' }] },
    { id: 'dusk', title: 'At dusk', unlock: { after: '1h' }, answers: ['owl'] },
  ];
  await cluster.api('POST', '/hunts', { id: 'park', title: 'Park', state: 'draft', clues });
  const desk = await organizer('/h/park/build');
  const { page } = desk;
  const app = page.frameLocator('iframe');
  async function pretend(menu: string, item: string | RegExp) {
    await button(page, menu).click();
    await page.getByRole('menuitem', { name: item }).click();
  }
  const solves = async () =>
    (await cluster.api<{ clues: { state: string }[] }>('GET', '/hunts/park/teams/play-it-yourself/clues')).clues.filter(
      ({ state }) => state === 'solved',
    ).length;

  await button(page, 'Play it yourself').click();
  await expect(app.getByRole('link', { name: 'The oak' })).toBeVisible();
  await expect(app.getByRole('link', { name: 'At dusk' })).toBeHidden();
  await desk.audit('editor-play');

  await pretend('Stand at', 'The oak');
  await app.getByRole('link', { name: 'The oak' }).click();
  await app.getByRole('button', { name: 'I am here' }).click();
  await expect(app.getByRole('status').filter({ hasText: 'Correct!' })).toBeVisible();
  await pretend('Scan a sheet', 'The shed');
  await expect.poll(solves).toBe(2);
  await pretend('Let time pass', /^1\s*h/);

  await pretend('More for the test team', 'Play on a phone');
  await expect(page.getByRole('img', { name: 'Play on a phone' })).toBeVisible();
  await page.keyboard.press('Escape');
  const { join_code } = await cluster.api<{ join_code: string }>('GET', '/hunts/park/teams/play-it-yourself');
  const phone = await device('phone');
  await join(phone, 'park', join_code);
  await expect(phone.page.getByRole('link', { name: 'At dusk' })).toBeVisible();

  await pretend('More for the test team', 'Start over');
  await expect(phone.page.getByRole('link', { name: 'At dusk' })).toBeHidden();
  expect(await solves()).toBe(0);
  expect(await cluster.api('GET', '/hunts/park')).toMatchObject({ state: 'draft' });
});
