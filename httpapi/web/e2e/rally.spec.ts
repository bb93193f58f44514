import { readFileSync } from 'node:fs';
import type { Locator, Page } from '@playwright/test';
import type { Device } from './device';
import { expect, test } from './fixtures';
import { print } from './paper';
import { button, chooseFile, picture } from './player';

const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });
const inDialog = (page: Page, name: string) => button(page.getByRole('dialog'), name);
const goTo = (page: Page, name: string) => page.getByRole('navigation').getByRole('link', { name }).first().click();
const expectLoaded = (image: Locator) => expect(image).not.toHaveJSProperty('naturalWidth', 0);

async function openClue({ page }: Device, title: string): Promise<void> {
  await goTo(page, 'Clues');
  await page.getByRole('main').getByRole('link', { name: title }).first().click();
  await expect(page.getByRole('heading', { level: 1, name: title })).toBeVisible();
}

/** The width tells the photos apart. */
async function sendPhoto(phone: Device, title: string, width: number): Promise<void> {
  await openClue(phone, title);
  await chooseFile(phone.page, 'Choose a picture', await picture(phone.page, 'image/jpeg', width, 300));
  await button(phone.page, 'Send photo').click();
  await expect(phone.page.getByRole('status').filter({ hasText: 'Correct!' })).toBeVisible();
}

// The test calls neither the API nor the command line: all that it knows comes from screens, paper and downloads.
test('a company runs a rally from the template, without a terminal', async ({ cluster, device, organizer }) => {
  test.slow();
  const boss = await organizer('/new');
  const desk = boss.page;

  const card = await test.step('create the rally and its teams', async () => {
    await desk.getByRole('button', { name: /^Company rally/ }).click();
    await field(desk, 'Title').fill('Summer Rally');
    await button(desk, 'Create hunt').click();
    await goTo(desk, 'Teams');
    await button(desk, 'Paste a list').click();
    await field(desk, 'One team on each line').fill('Sales\nR/D');
    await desk.getByRole('button', { name: /^Add 2 teams/ }).click();
    await expect(desk.getByRole('link', { name: 'Sales' })).toBeVisible();
    await button(desk, 'Print').click();
    return print(desk.getByRole('menuitem', { name: 'Team cards' }), cluster.dir);
  });

  const judge = await device('colleague', { viewport: { width: 1366, height: 768 }, hasTouch: false });
  const hall = await device('hall', { viewport: { width: 1280, height: 720 } });
  await test.step('invite a judge, share the screen and start', async () => {
    await button(desk, 'Invite a colleague').click();
    await desk.getByRole('radio', { name: 'Judge' }).check();
    await field(desk, 'Name').fill('Ada');
    await button(desk, 'Create link').click();
    await judge.page.goto(await field(desk, 'Link').inputValue());
    await button(judge.page, 'Accept invitation').click();
    await button(judge.page, 'Continue').click();
    await goTo(judge.page, 'Gallery');
    await desk.keyboard.press('Escape');

    await goTo(desk, 'Live');
    await button(desk, 'Start now').click();
    await inDialog(desk, 'Start now').click();
    await button(desk, 'Share screen').click();
    await desk.getByLabel('Name of the screen').fill('Hall');
    await button(desk, 'Make link').click();
    await hall.page.goto(await field(desk, 'Link').inputValue());
    await desk.keyboard.press('Escape');
    await expectLoaded(hall.page.locator('img.logo'));
  });

  const [sales, teammate, research] = await Promise.all([device('sales'), device('teammate'), device('research')]);
  await test.step('teams see the logo, the privacy notice and the intro, and play', async () => {
    for (const phone of [sales, research, teammate]) {
      const { page } = phone;
      await page.goto(card(phone === research ? 'R/D' : 'Sales'));
      await expect(page.getByRole('region', { name: 'Privacy' })).toContainText('on the big screen');
      await button(page, 'Join team').click();
      if (phone !== teammate) {
        await button(page, 'Start').click();
        await inDialog(page, 'Start now').click();
      }
      await expect(page.getByText('You are the new editors.')).toBeVisible();
      await expectLoaded(page.locator('img.logo').first());
    }
    await sendPhoto(research, 'The cover', 400);
    await sendPhoto(research, 'The deal of the year', 401);
    await sendPhoto(research, 'Enormous growth', 402);
    await sendPhoto(sales, 'The cover', 403);
    await sendPhoto(teammate, 'The green logo', 404);
    await openClue(sales, 'The slogan');
    await field(sales.page, 'Your answer').fill('Open daily. No parking.');
    await button(sales.page, 'Submit').click();
  });

  const slideshow = hall.page.getByRole('figure', { name: 'Slideshow' });
  await test.step('the colleague judges in the gallery, which changes the leader', async () => {
    const { page } = judge;
    await expect(hall.page.getByRole('region', { name: 'Latest solves' })).toContainText('The slogan');
    await expect(hall.page.locator('.ranks > li')).toHaveText([/R\/D.*120 points/, /Sales.*80 points/]);
    await expect(slideshow).toBeHidden();
    await page.getByRole('radio', { name: 'By team' }).check();
    await expect(page.getByRole('region', { name: 'Sales' })).toContainText('Open daily. No parking.');
    await button(page, 'Select 6 waiting').click();
    await judge.audit('gallery');
    await button(page, 'Accept').click();
    await expect(page.getByRole('listitem').filter({ hasText: 'Accepted' })).toHaveCount(6);
    await page.getByRole('checkbox', { name: 'The deal of the year' }).check();
    await button(page, 'Reject').click();
    await expect(hall.page.locator('.ranks > li')).toHaveText([/Sales.*80 points/, /R\/D.*70 points/]);
  });

  await test.step('accepted photos are in the slideshow and the feed', async () => {
    await desk.getByRole('button', { name: /^Announce/ }).click();
    await desk.getByRole('dialog').getByRole('textbox').first().fill('Dinner is at six.');
    await desk.getByRole('dialog').getByRole('button', { name: /^Send/ }).click();
    await expect(hall.page.getByRole('region', { name: 'Announcement' })).toContainText('Dinner is at six.');
    await expectLoaded(slideshow.locator('img:visible'));
    await hall.audit('board-slideshow');
    await openClue(sales, 'The cover');
    const feed = sales.page.getByRole('list', { name: 'From all teams' });
    await expect(feed.getByRole('listitem')).toHaveText(['Sales', 'R/D']);
    await expect(feed.locator('img').last()).toHaveJSProperty('naturalWidth', 400);
    await sales.audit('photo-feed');
  });

  await test.step('the ending is on both phones of a team', async () => {
    await goTo(teammate.page, 'Clues');
    await openClue(sales, 'Off to print');
    await button(sales.page, 'Continue').click();
    await sales.page
      .getByRole('dialog')
      .getByRole('button', { name: /Finish/ })
      .click();
    for (const { page } of [sales, teammate]) await expect(page.getByText('Thank you, editors!')).toBeVisible();
  });

  await test.step('present the winner, and download the photos', async () => {
    await button(desk, 'End').click();
    await inDialog(desk, 'End the hunt').click();
    await goTo(desk, 'Results');
    await button(desk, 'Present').click();
    await desk.getByLabel('Begin at').selectOption('1st place');
    await desk.getByLabel('Begin at').press('Space');
    await expect(desk.getByRole('dialog').getByRole('status')).toHaveText(/1st place.*Sales.*80 points/);
    await inDialog(desk, 'Close').click();

    const [zip] = await Promise.all([
      desk.waitForEvent('download'),
      desk.getByRole('link', { name: /^Photos/ }).click(),
    ]);
    // In a zip's directory, a name follows a header of 46 bytes.
    const names = readFileSync(await zip.path(), 'latin1').match(/(?<=PK\x01\x02.{42})[^.]+\.\w{3}/gs);
    expect(names?.sort()).toEqual([
      'R D - Enormous growth.jpg',
      'R D - The cover.jpg',
      'Sales - The cover.jpg',
      'Sales - The green logo.jpg',
      'Sales - The slogan.txt',
    ]);
  });

  await test.step('the team has a keepsake, and the rally runs again', async () => {
    const { page } = teammate;
    await page.getByRole('link', { name: 'Open your keepsake' }).click();
    await expect(page.getByRole('heading', { name: 'Certificate' })).toBeVisible();
    await expect(page.getByRole('main')).toContainText('Thank you, editors!');

    await button(desk, 'Run again').click();
    await inDialog(desk, 'Create run').click();
    await expect(desk.getByText('Run 2 is ready.')).toBeVisible();
    await goTo(desk, 'Gallery');
    await expect(desk.getByText('Nothing here yet')).toBeVisible();
  });
});
