import type { Page } from '@playwright/test';
import { LAN_HOST } from './device';
import { expect, onEmptyServer } from './fixtures';
import { print } from './paper';
import { button } from './player';

const test = onEmptyServer(LAN_HOST);

const DESKTOP = { viewport: { width: 1280, height: 800 }, hasTouch: false };
const lan = (url: string) => url.replace('127.0.0.1', LAN_HOST);
const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });
const section = (page: Page, name: string) =>
  page.getByRole('navigation', { name: 'Console' }).getByRole('link', { name }).click();

async function start(desk: Page) {
  await section(desk, 'Live');
  await button(desk, 'Start now').click();
  await button(desk.getByRole('dialog'), 'Start now').click();
}

// In the second row, the number of the right option is also the text of a wrong one.
const SHEET = `Question,Option 1,Option 2,Option 3,Option 4,Correct
What is the capital of Australia?,Sydney,Canberra,Perth,Melbourne,2
How many legs has a spider?,3,6,8,10,3
Which planet is the largest?,Mars,Venus,Earth,Jupiter,4
`;

// The test calls neither the API nor the command line.
test('a teacher imports a quiz sheet, and the team with more right options wins', async ({ cluster, device }) => {
  const { page: desk } = await device('teacher', DESKTOP);
  await desk.goto(lan(`${cluster.url}/admin#token=${cluster.adminToken}`));
  await desk.getByRole('link', { name: 'Create your first hunt' }).click();
  await expect(field(desk, 'Clue 1')).toBeVisible();
  await desk
    .locator('input[type=file]')
    .setInputFiles({ name: 'Science.csv', mimeType: 'text/csv', buffer: Buffer.from(SHEET) });
  await expect(desk.getByRole('combobox', { name: /^What column . becomes$/ })).toHaveCount(6);
  await expect(desk.getByText('Please check')).toHaveCount(0);
  await button(desk, 'Create hunt').click();

  await section(desk, 'Teams');
  await button(desk, 'Paste a list').click();
  await field(desk, 'One team on each line').fill('Foxes\nOwls');
  await desk.getByRole('dialog').getByRole('button', { name: /^Add/ }).click();
  const card = await print(button(desk, 'Print team cards'), cluster.dir);
  await start(desk);

  async function play(team: string, picks: [option: string, verdict: string][]) {
    const { page } = await device(team);
    await page.goto(card(team));
    await button(page, 'Join team').click();
    await page.getByRole('link', { name: 'Question 1' }).click();
    for (const [i, [option, verdict]] of picks.entries()) {
      if (i > 0) await page.getByRole('link', { name: 'Next clue' }).click();
      await page.getByRole('radio', { name: option, exact: true }).check();
      await button(page, 'Submit choice').click();
      await expect(page.getByRole('status').filter({ hasText: verdict })).toBeVisible();
      await expect(button(page, 'Submit choice'), 'a second attempt').toBeHidden();
    }
    await expect(page.getByRole('link', { name: /results/i }).first()).toBeVisible();
  }
  // The Foxes are done first, so they would win if every option counted.
  await play('Foxes', [
    ['Sydney', 'Not right'],
    ['3', 'Not right'],
    ['Jupiter', 'Correct!'],
  ]);
  await play('Owls', [
    ['Canberra', 'Correct!'],
    ['8', 'Correct!'],
    ['Mars', 'Not right'],
  ]);

  await section(desk, 'Results');
  await expect(desk.getByRole('table', { name: 'Standings' }).getByRole('row')).toHaveText([
    /Rank/,
    /^1.*Owls.*20$/,
    /^2.*Foxes.*10$/,
  ]);
});

test('a pub quiz keeps its typed answers, has one countdown, and invites by a link', async ({ cluster, device }) => {
  const host = await device('host', DESKTOP);
  const desk = host.page;
  await desk.goto(lan(`${cluster.url}/admin/new#token=${cluster.adminToken}`));
  for (const name of ['Any order', 'Online', 'Anyone']) await desk.getByRole('radio', { name }).check();
  for (const [i, answer] of ['Canberra', '1989', 'The Beatles'].entries()) {
    await field(desk, `Clue ${i + 1}`).fill('Guess!');
    await field(desk, `Answer ${i + 1}`).fill(answer);
  }
  await button(desk, 'Make my hunt').click();
  await desk.getByText('Clock and finish').click();
  await field(desk, 'Time limit').pressSequentially('20');

  const outline = desk.getByRole('navigation', { name: 'Rounds and clues' });
  await outline.getByRole('button', { name: 'Clue 1' }).click();
  await desk.getByLabel('Kind of answer').selectOption('Multiple choice');
  await expect(desk.locator('.editor-choice:has(:checked)').getByRole('textbox')).toHaveValue('Canberra');
  const wrong = desk.locator('.editor-choice:not(:has(:checked))').getByRole('textbox');
  await wrong.first().fill('Sydney');
  await wrong.last().fill('Perth');
  await outline.getByRole('button', { name: 'Clue 2' }).click();
  await desk.getByLabel('Kind of answer').selectOption('A number');
  await expect(field(desk, 'Number')).toHaveValue('1989');
  await outline.getByRole('button', { name: 'Clue 3' }).click();
  await expect(desk.getByText('“beatles” and “the beatlees” count too')).toBeVisible();
  await button(desk, 'Save').click();
  await expect(button(desk, 'Saved')).toBeVisible();

  await desk.getByRole('link', { name: 'Invite players' }).click();
  const link = await desk.getByRole('region', { name: 'Invite players' }).getByText(/^http/).innerText();
  await host.audit('teams-invitation');
  await desk.setViewportSize({ width: 390, height: 844 });
  await host.audit('teams-invitation-phone');
  const { page: phone } = await device('sales');
  await phone.goto(link);
  await field(phone, 'Team name').fill('Sales');
  await button(phone, 'Create team').click();
  await expect(phone.getByText('Your team’s code')).toBeVisible();

  await start(desk);
  await expect(desk.getByRole('region', { name: 'State of the hunt' }).getByRole('timer')).toBeVisible();
  await expect(phone.getByRole('link', { name: 'Clue 3' })).toBeVisible();
});

test('the inbox fits on a phone in German', async ({ cluster, organizer }) => {
  await cluster.api('POST', '/hunts', { id: 'ostern', title: 'Ostern' });
  const { page } = await organizer('/h/ostern/inbox', { viewport: { width: 390, height: 844 }, locale: 'de-DE' });
  await expect(page.getByRole('button', { name: 'Rückgängig' })).toBeVisible();
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
});
