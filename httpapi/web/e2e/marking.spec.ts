/** A teacher marks a language test of 30 pupils. The grades must equal those that were worked out by hand. */

import { readFileSync } from 'node:fs';
import type { Page } from '@playwright/test';
import type { Schemas } from '../src/data/model';
import { expect, test } from './fixtures';
import { button, choosePeriod, paste } from './player';

/** The key of question 6 is wrong, and question 7 has not been taught. */
const TEST = `1. Translate into English: die Katzen
Answer: cats
2. Translate into French: where
Answer: où
3. Fill in: The dog wagged ___ tail.
Answer: its
4. Translate into English: die Farbe
Answer: color
5. Translate into English: das Herz
Answer: heart
6. Translate into English: bekommen
Answer: become
7. Translate into English: das Gift
Answer: poison
8. Explain when you write an apostrophe. (3 marks)
Answer: It stands for letters that are left out, or it shows who owns something.`;

/**
 * The pupils who wrote the same answers, those answers, and their marks on paper: one for each of the questions 1 to 6,
 * and up to three for question 8.
 */
const SHEETS: [pupils: string, answers: string, marks: number][] = [
  ['Ada', 'cats|où|its|color|heart|get|poison|For missing letters, and for owners.', 1 + 1 + 1 + 1 + 1 + 1 + 3],
  ['Ben', "cat|ou|it's|colors|hart|become|gift|Because.", 0 + 0 + 0 + 0 + 0 + 0 + 0],
  ['Cleo', 'Cats.|Où|its|colour|the heart|get|poison|For owners.', 1 + 1 + 1 + 1 + 1 + 1 + 1],
  ['Dan Eva Finn Gia Hal Ida', 'cats|où|its|color|heart|become|poison', 1 + 1 + 1 + 1 + 1 + 0],
  ['Jon Kim Lea Max Nia', 'cats|ou|its|colour|heart|get|gift', 1 + 0 + 1 + 1 + 1 + 1],
  ['Oli Pia Quin Ria', 'cat|où|it’s|Colour|my heart|receive|poison', 0 + 1 + 0 + 1 + 0 + 1],
  ['Sam Tia Udo Val', 'cats|oú|its|colur|heart|become', 1 + 0 + 1 + 0 + 1 + 0],
  ['Wim Xia Yan', 'the cats|Ou\u0300.|Its|color|hearts|receive|poison', 1 + 1 + 1 + 1 + 0 + 1],
  ['Zoe Abe Bea', 'dogs|quand|his|paint|liver|become|present', 0 + 0 + 0 + 0 + 0 + 0],
  ['Cal Dee', 'cats|où', 1 + 1],
];
const PUPILS = SHEETS.flatMap(([names, answers, marks]) =>
  names.split(' ').map((name) => ({ name, answers: answers.split('|'), marks })),
);
const OPEN_MARKS = { 'For missing letters, and for owners.': 3, 'Because.': 0, 'For owners.': 1 };
const POSSIBLE = 9;

/** The answers that Cairn judges otherwise than the teacher, with Cairn's mark. */
const JUDGED_OTHERWISE = ['Wrong: “colour”', 'Right: “my heart”', 'Wrong: “receive”'];

const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });
const link = (page: Page, name: string | RegExp) => page.getByRole('link', { name }).first();

test('a teacher marks a class of 30 by answer, while the next class begins', async ({ cluster, device }) => {
  const teacher = await device('teacher', { viewport: { width: 1280, height: 800 }, hasTouch: false });
  const desk = teacher.page;
  const section = (name: string) => desk.getByRole('navigation', { name: 'Console' }).getByRole('link', { name });
  const dialog = desk.getByRole('dialog');
  let presses = 0;
  await desk.exposeFunction('countPress', () => presses++);
  await desk.addInitScript(`addEventListener('click', () => countPress(), true)`);

  async function currentHunt() {
    const id = /\/h\/([^/]+)/.exec(desk.url())![1]!;
    const { document } = await cluster.api<Schemas['Hunt']>('GET', `/hunts/${id}`);
    return { id, code: document!.registration_code!, clues: document!.clues!.map((clue) => clue.id) };
  }
  /** Joins as a pupil does who types the short address and the code. */
  async function enter(name: string, code: string) {
    const { page } = await device(name);
    await page.goto(cluster.publicUrl);
    await page.getByRole('textbox').fill(code);
    await page.getByRole('textbox').press('Enter');
    await field(page, 'Your name').fill(name);
    await button(page, 'Join').click();
    await expect(button(page, 'Live')).toBeVisible();
    return page;
  }

  await test.step('the teacher pastes the test, and starts it', async () => {
    await desk.goto(`${cluster.publicUrl}/admin#token=${cluster.adminToken}`);
    await link(desk, 'Create your first hunt').click();
    await desk.getByRole('button', { name: /^Lesson/ }).click();
    await field(desk, 'Question 1').click();
    await paste(desk, TEST);
    await expect(desk.getByText('The text became 8 questions.')).toBeVisible();
    await choosePeriod(desk);
    await button(desk, 'Make my lesson').click();
    await button(desk, 'Start now').click();
    await button(dialog, 'Start now').click();
    await expect(dialog).toBeHidden();
  });
  const first = await currentHunt();

  const ben = await enter('Ben', first.code);
  await test.step('Ben answers in the pages, and the others through the API', async () => {
    await link(ben, 'die Katzen').click();
    for (const [i, answer] of PUPILS[1]!.answers.entries()) {
      if (i > 0) await link(ben, 'Next question').click();
      await ben.getByRole('main').getByRole('textbox').fill(answer);
      await ben.locator('.answer [type=submit]').click();
      if (i < 7) await expect(ben.locator('.answer [type=submit]'), 'a second attempt').toBeHidden();
    }
    await expect(ben.getByRole('main')).toContainText('Answer saved');

    async function play({ name, answers }: (typeof PUPILS)[number]) {
      const { id } = await cluster.addTeam(first.id, { name });
      for (const [i, answer] of answers.entries()) {
        await cluster.api('POST', `/hunts/${first.id}/teams/${id}/submissions`, { clue: first.clues[i], answer });
      }
    }
    await Promise.all(PUPILS.filter(({ name }) => name !== 'Ben').map(play));
  });

  await test.step('the teacher corrects a key', async () => {
    await section('Questions').click();
    await desk.getByText('bekommen').first().click();
    await desk.getByRole('group', { name: 'Answer 1' }).getByRole('textbox').first().fill('get');
    await button(desk, 'Save').click();
    await button(dialog, 'The key was wrong').click();
    await expect(button(desk, 'Saved')).toBeVisible();
  });

  await test.step('the teacher deletes a question', async () => {
    await desk.getByText('das Gift').first().click();
    await desk.getByRole('button', { name: /^Actions/ }).click();
    await desk.getByRole('menuitem', { name: 'Delete' }).click();
    await button(dialog, 'Delete and remove the points').click();
    await button(desk, 'Save').click();
    await dialog.getByRole('button', { name: /^Change the/ }).click();
    await expect(dialog).toBeHidden();
  });

  await test.step('the open answers get 3, 1 and 0 marks', async () => {
    await section('Marking').click();
    const left = new Map(Object.entries(OPEN_MARKS));
    const inView = desk.locator('.inbox-question');
    while (left.size > 0) {
      await expect(inView).toContainText(new RegExp([...left.keys()].join('|')));
      const shown = await inView.innerText();
      const [answer, marks] = [...left].find(([text]) => shown.includes(text))!;
      await desk.getByRole('spinbutton').first().fill(String(marks));
      await desk.getByRole('button', { name: /^Accept/ }).click();
      left.delete(answer);
      if (left.size > 0) await expect(inView).not.toContainText(answer);
    }
    await expect(ben.getByRole('main')).toContainText('Answer saved');
    await expect(ben.locator('.answer [type=submit]'), 'a second attempt').toBeHidden();
  });

  await test.step('one press corrects each answer that Cairn has judged otherwise', async () => {
    await section('Grades').click();
    await expect(link(desk, /3 answers counted although they differ from the key/)).toBeVisible();
    await teacher.audit('marks');

    presses = 0;
    for (const name of JUDGED_OTHERWISE) await button(desk, name).click();
    await expect(link(desk, /4 answers counted although they differ from the key/)).toBeVisible();
    await expect(desk.getByRole('row', { name: /^Oli/ })).toContainText('3 of 9');
    await expect(desk.getByRole('row', { name: /^Wim/ })).toContainText('5 of 9');
    expect(presses, 'presses to mark the typed answers').toBe(JUDGED_OTHERWISE.length);

    await button(desk, 'Show “colour” as the solution').click();
    await expect(desk.getByText('Shown as the solution: colour')).toBeVisible();
    await desk.setViewportSize({ width: 390, height: 844 });
    await desk.getByText('Shown as the solution: colour').scrollIntoViewIfNeeded();
    await teacher.audit('marks-phone');
    await desk.setViewportSize({ width: 1280, height: 800 });
  });
  const grades = desk.url();

  await test.step('the next class has its own code, while the first is still open', async () => {
    await button(desk, 'Next class').click();
    await button(dialog, 'Create run').click();
    await expect(desk).not.toHaveURL(new RegExp(`/h/${first.id}/`));
    const next = await currentHunt();
    expect(next.code).not.toBe(first.code);

    await enter('Newton', next.code);
    await expect(desk.getByText('1 of 1 pupil')).toBeVisible();
  });

  await test.step('the grades of the first class equal the marks on paper', async () => {
    await desk.goto(grades);
    const download = desk.waitForEvent('download');
    await link(desk, 'Grades (CSV)').click();
    const lines = readFileSync(await (await download).path(), 'utf8')
      .trim()
      .split('\r\n');

    const saved = lines.slice(1).map((line) => line.split(',').slice(0, 4).join());
    const byHand = PUPILS.map(({ name, marks }) =>
      [name, Math.round((100 * marks) / POSSIBLE), marks, POSSIBLE].join(),
    );
    expect(byHand).toHaveLength(30);
    expect(saved.sort()).toEqual(byHand.sort());
  });
});
