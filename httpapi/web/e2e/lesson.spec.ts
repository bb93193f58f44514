/** A lesson on the defaults, from a pasted quiz to the grades. The test knows only what screens and paper show. */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from '@playwright/test';
import { LAN_HOST, type Device } from './device';
import { expect, test } from './fixtures';
import { print } from './paper';
import { button, choosePeriod, paste } from './player';

// A teacher's laptop has no certificate, so its pages are not a secure context.
test.use({ clusterOptions: { publicHost: LAN_HOST } });

/** It has 1 + 1 + 2 + 1 + 3 = 8 marks. */
const QUIZ = `1. Which planet is the largest?
Answer: Jupiter
2. Which gas do plants take in?
a) Oxygen
b) Carbon dioxide
c) Helium
Answer: b
3. How many legs has a spider? (2 marks)
Answer: 8
4. Which organ pumps blood?
Answer: heart
5. Explain why leaves are green. (3 marks)
Answer: Their chlorophyll absorbs red and blue light and reflects green light.`;

const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });
const link = (page: Page, name: string) => page.getByRole('link', { name }).first();

const FOREIGN = /.*\b(team|hunt|clue|rank|leaderboard|player|guess|nickname|keepsake|night owls).*/gi;

/** Checks that a screen has the words of a lesson, also in its labels for screen readers and its placeholders. */
async function inspect({ page }: { page: Page }, screen: string) {
  const labels = await page
    .locator('[aria-label], [title], [placeholder]')
    .evaluateAll((all) => all.flatMap((one) => ['aria-label', 'title', 'placeholder'].map((a) => one.getAttribute(a))));
  const text = [await page.title(), await page.locator('body').innerText(), ...labels].join('\n');
  expect.soft(text.match(FOREIGN), screen).toBeNull();
}

/** Inspects a page of the console, each of its menus, and the dialogs that their items and the named buttons open. */
async function inspectAll(page: Page, screen: string, ...buttons: string[]) {
  const dialog = page.getByRole('dialog');
  async function inspectDialog(name: string) {
    await expect(dialog).toBeVisible();
    await expect(dialog.getByText('Loading')).toHaveCount(0);
    await inspect({ page }, `${screen}: ${name}`);
    await page.keyboard.press('Escape');
    await expect(dialog).toBeHidden();
  }

  await inspect({ page }, screen);
  for (const name of buttons) {
    await page.getByRole('main').getByRole('button', { name }).first().click();
    await inspectDialog(name);
  }
  for (const menu of await page.getByRole('main').locator('[aria-haspopup=menu]').all()) {
    await menu.click();
    await inspect({ page }, `${screen}: menu`);
    const items = await page.getByRole('menuitem').allInnerTexts();
    await page.keyboard.press('Escape');
    for (const name of screen === 'pupil' ? items : []) {
      await menu.click();
      await page.getByRole('menuitem', { name }).click();
      await inspectDialog(name);
    }
  }
}

async function submit(page: Page, question: number, text: string) {
  if (question === 2) await page.getByRole('radio', { name: text }).check();
  else await page.getByRole('main').getByRole('textbox').fill(text);
  await page.locator('.answer [type=submit]').click();
}

/** Answers the first questions in turn. */
async function answer(page: Page, ...answers: string[]) {
  await link(page, 'Which planet').click();
  for (const [i, text] of answers.entries()) {
    if (i > 0) await link(page, 'Next question').click();
    await submit(page, i + 1, text);
    await expect(page.locator('.answer [type=submit]'), 'a second attempt').toBeHidden();
    await expect(page.locator('.answer')).toContainText('Answer saved');
  }
}

test('a teacher pastes a quiz, and gets the grades that marking on paper would give', async ({ cluster, device }) => {
  const teacher = await device('teacher', { viewport: { width: 1280, height: 800 }, hasTouch: false });
  const desk = teacher.page;
  const sidebar = desk.getByRole('navigation', { name: 'Console' });
  const dialog = desk.getByRole('dialog');
  let clicks = 0;
  await desk.exposeFunction('countClick', () => clicks++);
  await desk.addInitScript(`addEventListener('click', () => countClick(), true)`);

  async function scanBoard(): Promise<string> {
    const path = join(cluster.dir, 'board.png');
    const [board] = await Promise.all([teacher.context.waitForEvent('page'), link(desk, 'Show on the board').click()]);
    await board.getByText('type the code').waitFor();
    await inspect({ page: board }, 'board');
    await board.screenshot({ path });
    await board.close();
    return execFileSync('zbarimg', ['--quiet', '--raw', path], { encoding: 'utf8', stdio: 'pipe' }).trim();
  }
  async function enter(pupil: Device, name: string, url: string) {
    await pupil.page.goto(url);
    await field(pupil.page, 'Your name').fill(name);
    await button(pupil.page, 'Join').click();
    await expect(button(pupil.page, 'Live')).toBeVisible();
    return pupil;
  }

  await test.step('paste the quiz', async () => {
    await desk.goto(`${cluster.publicUrl}/admin#token=${cluster.adminToken}`);
    await link(desk, 'Create your first hunt').click();
    await expect(sidebar.getByRole('link')).toHaveText(['Hunts']);
    await desk.getByRole('button', { name: /^Lesson/ }).click();
    await field(desk, 'Question 1').click();
    await paste(desk, QUIZ.replace('4. Which', 'Which'));
    await expect(desk.getByText('The text became 4 questions.')).toBeVisible();
  });

  await test.step('a question lacks its number and is misread, which the teacher sees and corrects', async () => {
    const line = desk.locator('[data-role]', { hasText: 'Which organ' });
    await expect(line).toHaveText(/^Explanation/);

    // A click beside the label must reach the line that the label is for.
    await line.scrollIntoViewIfNeeded();
    const { x, y, width, height } = (await line.boundingBox())!;
    await desk.mouse.click(x + width - 30, y + height / 2);
    await desk.keyboard.press('Home');
    await desk.keyboard.type('4. ');
    await expect(field(desk, 'Your text')).toHaveValue(QUIZ);
    await expect(line).toHaveText(/^4Task/);
    await expect(field(desk, 'Answer 4')).toHaveValue('heart');

    await desk.reload();
    await expect(desk.getByText('The text became 5 questions.')).toBeVisible();
    await teacher.audit('lesson-pasted');
    clicks = 0;
    await inspect(teacher, 'new');
    await choosePeriod(desk);
    await button(desk, 'Make my lesson').click();
  });

  const board = await scanBoard();
  const ada = await enter(await device('ada'), 'Ada', board);
  const ben = await enter(await device('ben'), 'Ben', board);
  await test.step('the teacher sees who has joined, and starts', async () => {
    await expect(desk.getByText('2 of 2 pupils have joined')).toBeVisible();
    await expect(sidebar.getByRole('link')).toHaveText(['Questions', 'Class', 'Marking', 'Grades', 'Lessons']);
    await inspect(teacher, 'class');
    await teacher.audit('lesson-class');
    await inspect(ada, 'lobby');
    await button(desk, 'Start now').click();
    await expect(dialog).toContainText('A rehearsal cannot tell');
    await expect(dialog).not.toContainText('The rehearsal found');
    await inspect(teacher, 'start');
    await button(dialog, 'Start now').click();
    await expect(dialog).toBeHidden();
    expect(clicks, 'clicks from the pasted quiz to the start').toBeLessThanOrEqual(6);
  });

  await test.step('Ada knows the answers, and Ben guesses', async () => {
    await answer(ada.page, 'jupiter', 'Carbon dioxide', 'eight', 'the heart', 'They reflect green light.');
    await answer(ben.page, 'Saturn', 'Carbon dioxide', '6', 'liver', 'Because.');
    await inspect(ben, 'open-answer');

    await ben.page.locator('.tabs a').first().click();
    await link(ben.page, 'Which planet').click();
    await inspect(ben, 'wrong-answer');
    await expect(ben.page.getByRole('main')).not.toContainText('Jupiter');
  });

  await test.step('Cleo is late, and loses the signal at her third answer', async () => {
    const cleo = await enter(await device('cleo'), 'Cleo', board);
    await button(desk, 'Close joining').click();
    await expect(desk.getByText('Joining is closed')).toBeVisible();

    await answer(cleo.page, 'Jupiter', 'Oxygen');
    await link(cleo.page, 'Next question').click();
    await cleo.setOnline(false);
    await submit(cleo.page, 3, '8');
    await expect(link(cleo.page, 'Next question')).toBeVisible();
    await inspect(cleo, 'offline');
    await cleo.setOnline(true);
    await expect(cleo.page.getByRole('status').getByText('Answer saved')).toBeVisible();
    await inspect(teacher, 'running');
  });

  const [wall] = await Promise.all([teacher.context.waitForEvent('page'), link(desk, 'Show on the board').click()]);
  await test.step('the board counts who has finished, and all pages speak of pupils', async () => {
    await expect(wall.getByRole('heading', { name: /^\d of 3 finished/ })).toBeVisible();
    await expect(wall.getByRole('listitem')).toHaveText(['Ada', 'Ben', 'Cleo']);
    await expect(wall.getByRole('main')).not.toContainText('Jupiter');

    await expect(desk.getByRole('main')).not.toContainText(/Slow|Stuck|Locked|Skipped/);
    await inspectAll(desk, 'class', 'Announce', 'Which planet', 'End');
    await link(desk, 'Pupils').click();
    await expect(link(desk, 'Ben')).toBeVisible();
    await inspectAll(desk, 'pupils', 'Add', 'Paste', 'Ben');
    await link(desk, 'Ben').click();
    await expect(desk.getByText('Saturn')).toBeVisible();
    await expect(desk.getByRole('main').getByText(/^(Id|Clock)$/)).toHaveCount(0);
    await inspectAll(desk, 'pupil', 'Announce', 'Adjust');
    await sidebar.getByRole('link', { name: 'Class' }).click();
    for (const view of await desk.locator('.live-views').getByRole('radio').all()) {
      await view.check();
      await inspect(teacher, 'view of the class');
    }
    for (const tab of (await ben.page.locator('.tabs a').all()).reverse()) {
      await tab.click();
      await inspect(ben, 'tab');
    }
    await link(ben.page, 'Which planet').click();
  });

  await test.step('the teacher ends the lesson, and marks the open answers beside the model answer', async () => {
    await button(desk, 'End').click();
    await button(dialog, 'End the lesson').click();
    await expect(ben.page.getByRole('main')).toContainText('Jupiter');
    await ben.page.locator('.tabs a').first().click();
    await inspect(ben, 'results');

    await expect(wall.getByRole('main')).toContainText(/Which planet.*Jupiter/s);
    await button(wall, 'Show rare answers, as typed').click();
    await expect(wall.getByRole('listitem')).toHaveText(['Right 2', 'Saturn 1']);
    await expect(wall.getByRole('main')).not.toContainText('Ben');
    await wall.close();

    await sidebar.getByRole('link', { name: 'Marking' }).click();
    await expect(desk.getByText('Their chlorophyll absorbs')).toBeVisible();
    await inspect(teacher, 'marking');
    await desk.getByRole('spinbutton').first().fill('2');
    await desk.getByRole('button', { name: /^Accept/ }).click();
    await expect(desk.getByRole('spinbutton').first()).not.toHaveValue('2');
    await desk.getByRole('button', { name: /^Reject/ }).click();
    await expect(desk.getByRole('button', { name: /^Reject/ })).toBeHidden();
  });

  await test.step('by hand, Ada has 1 + 1 + 2 + 1 + 2 marks, Ben has 1, and Cleo has 1 + 2', async () => {
    await sidebar.getByRole('link', { name: 'Grades' }).click();
    const rows = desk.getByRole('table', { name: 'Pupils' }).getByRole('row');
    await expect(rows).toHaveText([/Pupil/, /^Ada.*%7 of 8/, /^Ben.*%1 of 8/, /^Cleo.*%3 of 8/]);
    await inspectAll(desk, 'grades', 'Next class');

    const download = desk.waitForEvent('download');
    await desk.getByRole('main').getByRole('link', { name: 'Grades (CSV)' }).click();
    const csv = readFileSync(await (await download).path(), 'utf8');
    expect(csv.match(FOREIGN)).toBeNull();
    for (const row of ['Ada,88,7,8,', 'Ben,13,1,8,', 'Cleo,38,3,8,']) expect(csv).toContain(row);
  });

  await test.step('the next class joins on the same tablets, by the board or by cards', async () => {
    clicks = 0;
    await button(desk, 'Next class').click();
    await button(dialog, 'Create run').click();
    await enter(ben, 'Dora', await scanBoard());
    expect(clicks, 'clicks until the next class can join').toBeLessThanOrEqual(3);

    // The tablet leaves the first class and remembers the second. The code of the first still leads to the first.
    const sessions = async () => (await ben.context.cookies()).filter(({ name }) => name.includes('cairn_team_'));
    await expect.poll(sessions).toHaveLength(1);
    const search = ben.page.waitForResponse(/runs:find/);
    await ben.page.goto(board);
    expect(board).toContain(`/h/${(await (await search).json()).hunt}#`);
    await expect(field(ben.page, 'Your code')).toBeVisible();
    expect(ben.page.url()).toContain(`${board.split('#')[0]}#`);

    await button(desk, 'Paste a class list').click();
    await field(desk, 'One pupil on each line').fill('Emil\nFay\nGus');
    await expect(button(dialog, 'Add 3 pupils')).toBeEnabled();
    await inspect(teacher, 'list');
    await button(dialog, 'Add 3 pupils').click();
    const card = await print(button(desk, 'Print cards'), cluster.dir, (page) => inspect({ page }, 'cards'));
    await ada.page.goto(card('Fay'));
    await expect(button(ada.page, 'Join')).toBeVisible();
    await inspect(ada, 'card');
    await button(ada.page, 'Join').click();
    await expect(desk.getByText('2 of 4 pupils have joined')).toBeVisible();
  });

  await test.step('the editor has few settings', async () => {
    await sidebar.getByRole('link', { name: 'Questions' }).click();
    await expect(field(desk, 'Title')).toBeVisible();
    expect(
      await desk.locator('.editor-form :is(input:not([type=file]), select, textarea)').count(),
    ).toBeLessThanOrEqual(10);
    await inspectAll(desk, 'settings');
    await desk.getByText('Which planet').first().click();
    await inspectAll(desk, 'question');
  });
});
