import { readFileSync } from 'node:fs';
import type { Page } from '@playwright/test';
import type { Device } from './device';
import { expect, test } from './fixtures';
import { print } from './paper';
import { button, chooseFile, picture } from './player';

const gate = [47.2, 8.5] as const;

const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });
const inDialog = (page: Page, name: string) => button(page.getByRole('dialog'), name);
const goTo = (page: Page, name: string) =>
  page.getByRole('navigation', { name: 'Console' }).getByRole('link', { name }).click();
const verdict = ({ page }: Device, text: string) =>
  expect(page.getByRole('status').filter({ hasText: text })).toBeVisible();

async function openClue({ page }: Device, title: string): Promise<void> {
  await page.getByRole('navigation', { name: 'Sections' }).getByRole('link', { name: 'Clues' }).click();
  await page.getByRole('main').getByRole('link', { name: title }).first().click();
  await expect(page.getByRole('heading', { level: 1, name: title })).toBeVisible();
}

async function download(page: Page, name: RegExp): Promise<Buffer> {
  const [file] = await Promise.all([page.waitForEvent('download'), page.getByRole('link', { name }).click()]);
  return readFileSync(await file.path());
}

// The test calls neither the API nor the command line: all that it knows comes from screens, paper and downloads.
test('a teacher builds, runs and finishes a hunt without a terminal', async ({ cluster, device, organizer }) => {
  test.slow();
  const teacher = await organizer('/new');
  const desk = teacher.page;

  await test.step('build five stations on the map', async () => {
    await teacher.moveTo(...gate);
    await desk.getByRole('radio', { name: 'Any order' }).check();
    await desk.getByRole('radio', { name: 'Outdoors' }).check();
    await field(desk, 'Name of the hunt').fill('School Trail');
    await field(desk, 'Teams').clear();
    await button(desk, 'Make my hunt').click();
    await button(desk, 'Use my position').click();
    await expect(desk.getByText('Tap to add a station')).toBeVisible();
    const describe = async (number: number, title: string, points: number) => {
      await expect(field(desk, 'Title')).toHaveValue(`Station ${number}`);
      await field(desk, 'Title').fill(title);
      await field(desk, 'Points').fill(String(points));
    };
    await button(desk, 'Add where I am').click();
    await describe(1, 'The gate', 1);
    const stations = [
      { kind: 'QR code', title: 'The pond', points: 2, x: 60, y: 130 },
      { kind: 'Photo', title: 'The statue', points: 4, x: 280, y: 150 },
      { kind: 'QR code', title: 'The tower', points: 16, x: 70, y: 420 },
      { kind: 'Question', title: 'The old tree', points: 8, x: 280, y: 430 },
    ];
    for (const [i, { kind, title, points, ...position }] of stations.entries()) {
      await desk.getByLabel('Kind of new stations').selectOption(kind);
      await desk.getByRole('group', { name: 'Map of the stations' }).click({ position });
      await describe(i + 2, title, points);
    }
    await field(desk, 'Task').fill('Which tree is this?');
    await field(desk, 'Text').fill('Lime');
    await expect(desk.getByRole('button', { name: /^Pin of/ })).toHaveCount(5);
    await button(desk, 'Save').click();
    await expect(button(desk, 'Saved')).toBeVisible();
  });

  const station = await test.step('print the stations', () => print(button(desk, 'Print station sheets'), cluster.dir));

  const card = await test.step('add teams and print their cards', async () => {
    await desk.getByRole('link', { name: 'Add teams' }).click();
    await button(desk, 'Paste a list').click();
    await field(desk, 'One team on each line').fill('Foxes\nOwls\nHares');
    await desk.getByRole('button', { name: /^Add 3 teams/ }).click();
    await expect(desk.getByRole('link', { name: 'Hares' })).toBeVisible();
    await button(desk, 'Print').click();
    return print(desk.getByRole('menuitem', { name: 'Team cards' }), cluster.dir);
  });

  const [foxes, owls] = [await device('foxes'), await device('owls')];
  async function scan(phone: Device, title: string) {
    await phone.page.goto(station(title));
    await button(phone.page, 'Send code').click();
    await verdict(phone, 'Correct!');
  }

  await test.step('teams join by their cards, and the hunt starts', async () => {
    for (const [{ page }, name] of [[foxes, 'Foxes'] as const, [owls, 'Owls'] as const]) {
      await page.goto(card(name));
      await button(page, 'Join team').click();
      await expect(button(page, 'Live')).toBeVisible();
    }
    await goTo(desk, 'Live');
    await button(desk, 'Start now').click();
    await inDialog(desk, 'Start now').click();
    await expect(foxes.page.getByRole('link', { name: 'The gate' })).toBeVisible();
  });

  await test.step('teams check in and scan a printed code', async () => {
    await foxes.moveTo(...gate);
    await openClue(foxes, 'The gate');
    await button(foxes.page, 'I am here').click();
    await verdict(foxes, 'Correct!');
    await scan(owls, 'The pond');
    await expect(desk.getByRole('row', { name: 'Foxes' }).getByLabel('The gate: Solved')).toBeVisible();
    await expect(desk.getByRole('row', { name: 'Owls' }).getByLabel('The pond: Solved')).toBeVisible();
  });

  await test.step('judge a photo', async () => {
    await openClue(owls, 'The statue');
    await chooseFile(owls.page, 'Choose a picture', await picture(owls.page, 'image/jpeg', 300, 200));
    await button(owls.page, 'Send photo').click();
    await desk.getByLabel('The statue: Being judged').click();
    await desk.getByRole('link', { name: 'Judge the photo' }).click();
    await button(desk, 'Accept').click();
    await expect(owls.page.getByRole('list', { name: 'Your team’s guesses' })).toContainText('Accepted');
  });

  await test.step('answer a question', async () => {
    await openClue(foxes, 'The old tree');
    await field(foxes.page, 'Your answer').fill('Linden');
    await button(foxes.page, 'Submit').click();
    await verdict(foxes, 'Not right');
    await button(foxes.page, 'Ask the organizers').click();
    await foxes.page.getByRole('textbox', { name: 'Your question about' }).fill('Our book calls it a linden.');
    await button(foxes.page, 'Send question').click();
    await expect(desk.getByText('Our book calls it a linden.').first()).toBeVisible();
    await field(desk, 'Your answer').fill('Your book is right.');
    await desk.keyboard.press('Control+Enter');
    await expect(foxes.page.getByText('Your book is right.').first()).toBeVisible();
  });

  await test.step('accept the missed answer', async () => {
    await goTo(desk, 'Live');
    await desk.getByRole('radio', { name: 'Guesses' }).check();
    await button(desk, 'Accept “Linden”').click();
    await expect(desk.getByRole('list', { name: 'What would change' }).getByRole('listitem')).toHaveText([
      /Foxes.*\+8/,
    ]);
    await teacher.audit('live-accept');
    await expect(field(foxes.page, 'Your answer')).toBeVisible(); // the preview has changed nothing
    await button(desk, 'Accept and rejudge').click();
    await expect(desk.getByText('No wrong answers')).toBeVisible();
    await expect(field(foxes.page, 'Your answer')).toBeHidden();
  });

  // The teacher's browser shows the big screen, which must not use its session to look behind the freeze.
  const [screen] = await Promise.all([
    teacher.context.waitForEvent('page'),
    desk.getByRole('link', { name: 'Big screen' }).click(),
  ]);
  const expectRanks = (...rows: RegExp[]) =>
    expect(screen.locator('.ranks').getByRole('listitem')).toHaveText([...rows, /Hares/]);
  const expectHeld = () => expect(screen.getByRole('main')).toHaveText(/^The results will be revealed[^\d]*$/);

  await test.step('freeze, and a team takes the lead unseen', async () => {
    await button(desk, 'Freeze').click();
    await inDialog(desk, 'Freeze now').click();
    await expect(desk.getByText('Leaderboard frozen since')).toBeVisible();
    await scan(owls, 'The tower');
    await screen.reload();
    await expectRanks(/Foxes.*scored in.*9 points/, /Owls.*6 points/);
    await button(desk, 'End').click();
    await inDialog(desk, 'End the hunt').click();
    await desk.getByRole('link', { name: 'Reveal' }).click();
    const standings = desk.getByRole('table', { name: 'Standings' }).getByRole('row');
    await expect(standings).toHaveText([/Rank/, /Foxes.*9$/, /Owls.*6$/, /Hares.*Nothing solved/]);
    await desk.getByRole('radio', { name: 'Real' }).check();
    await expect(standings).toHaveText([/Rank/, /Owls.*\+16.*22$/, /Foxes.*9$/, /Hares/]);
    await teacher.audit('results-frozen');
    await expectHeld();
  });

  await test.step('reveal from last to first', async () => {
    await button(desk, 'Present').click();
    const stage = desk.getByRole('dialog');
    await expect(stage).toContainText('Press the space bar');
    await expect(stage).not.toContainText(/Foxes|Owls/);
    await desk.keyboard.press('Space');
    await expect(stage.getByRole('status')).toHaveText(/2nd place.*Foxes.*9 points/);
    await expect(stage).not.toContainText('Owls');
    await stage.getByRole('status').click();
    await expect(stage.getByRole('status')).toHaveText(/1st place.*Owls.*22 points/);
    await teacher.audit('results-reveal');
    await expectHeld();
    await button(stage, 'Publish the results').click();
    await expect(stage).toContainText('All teams can see these results.');
    await expectRanks(/Owls.*22 points/, /Foxes.*9 points/);
    await button(stage, 'Close').click();
  });

  await test.step('export', async () => {
    const csv = (await download(desk, /^Results as CSV/)).toString();
    expect(csv.trim().split('\n').slice(1)).toEqual([
      expect.stringMatching(/^1,.*Owls.*,22,/),
      expect.stringMatching(/^2,.*Foxes.*,9,/),
      expect.stringContaining('Hares'),
    ]);
    await desk.getByText('Other systems and storage').click();
    expect(JSON.parse((await download(desk, /^CTFtime feed/)).toString()).standings).toEqual([
      { pos: 1, team: 'Owls', score: 22 },
      { pos: 2, team: 'Foxes', score: 9 },
    ]);

    // The archive is complete if a copy of the hunt has the same standings.
    const buffer = await download(desk, /^The hunt with its results/);
    await teacher.open('/admin/new');
    await desk.locator('input[type=file]').setInputFiles({ name: 'trail.zip', mimeType: 'application/zip', buffer });
    await field(desk, 'Name in links').fill('trail-copy');
    await desk.getByLabel('Include teams and results').check();
    await button(desk, 'Create hunt').click();
    await desk.waitForURL(/trail-copy/);
    await goTo(desk, 'Results');
    await expect(desk.getByRole('table', { name: 'Standings' }).getByRole('row')).toHaveText([
      /Rank/,
      /Owls.*22$/,
      /Foxes.*9$/,
      /Hares/,
    ]);
  });
});
