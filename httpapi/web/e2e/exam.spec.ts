/** A lesson is a test: a pupil who tries the answers under a second name learns nothing before the end. */

import type { Page } from '@playwright/test';
import type { Schemas } from '../src/data/model';
import type { Device } from './device';
import { expect, test } from './fixtures';
import { button, choosePeriod, paste } from './player';

const QUIZ = `1. Which planet is the largest?
Answer: Jupiter
2. Which gas do plants take in? (2 marks)
a) Oxygen
b) Carbon dioxide
Answer: b`;

const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });
const link = (page: Page, name: string) => page.getByRole('link', { name }).first();

/** Answers both questions, and returns what the screens then show, without the pupil's own words and the times. */
async function sit(pupil: Device, name: string, planet: string, gas: string): Promise<string[]> {
  const { page } = pupil;
  const screens: string[] = [];
  async function look(screen: string, text: string) {
    await expect(page.getByRole('main')).toContainText(text);
    await pupil.audit(`exam-${name}-${screen}`);
    const markup = await page.locator('header.bar, main').evaluateAll((all) => all.map((one) => one.innerHTML).join());
    screens.push(markup.replace(new RegExp(`${name}|${planet}|${gas}|<time.*?</time>`, 'g'), ''));
  }

  await link(page, 'Which planet').click();
  await page.getByRole('main').getByRole('textbox').fill(planet);
  await page.locator('.answer [type=submit]').click();
  await expect(page.getByRole('main').getByRole('listitem')).toContainText('Answer saved');
  await look('saved', 'Next question');

  await page.locator('.tabs a').first().click();
  await look('list', '1 of 2 answered');
  await link(page, 'Which gas').click();
  await page.getByRole('radio', { name: gas }).check();
  await page.locator('.answer [type=submit]').click();
  await link(page, 'Back to questions').click();
  await look('done', 'Your answers are saved');
  return screens;
}

test('a pupil tries a second name, learns nothing, and gets the results after the end', async ({ cluster, device }) => {
  const teacher = await device('teacher', { viewport: { width: 1280, height: 800 }, hasTouch: false });
  const desk = teacher.page;
  const section = (name: string) => desk.getByRole('navigation', { name: 'Console' }).getByRole('link', { name });
  const dialog = desk.getByRole('dialog');
  const huntPath = () => `/hunts/${/\/h\/([^/]+)/.exec(desk.url())![1]}`;
  const readHunt = () => cluster.api<Schemas['Hunt']>('GET', huntPath());

  async function enter(name: string) {
    const pupil = await device(name);
    await pupil.page.goto(cluster.publicUrl);
    await pupil.page.getByRole('textbox').fill((await readHunt()).document!.registration_code!);
    await pupil.page.getByRole('textbox').press('Enter');
    await field(pupil.page, 'Your name').fill(name);
    await button(pupil.page, 'Join').click();
    await expect(button(pupil.page, 'Live')).toBeVisible();
    return pupil;
  }

  await test.step('a new lesson is a test', async () => {
    await desk.goto(`${cluster.publicUrl}/admin/new/lesson#token=${cluster.adminToken}`);
    await field(desk, 'Question 1').click();
    await paste(desk, QUIZ);
    await expect(desk.getByText('The text became 2 questions.')).toBeVisible();
    await expect(desk.getByRole('radio', { name: 'Test' })).toBeChecked();
    await choosePeriod(desk);
    await teacher.audit('exam-new');
    await button(desk, 'Make my lesson').click();
    await button(desk, 'Start now').click();
    await button(dialog, 'Start now').click();
    await expect(dialog).toBeHidden();
  });

  const nobody = await enter('Nobody');
  const ada = await enter('Ada');
  await test.step('wrong answers under a second name look like the right ones', async () => {
    const wrong = await sit(nobody, 'Nobody', 'Saturn', 'Oxygen');
    const right = await sit(ada, 'Ada', 'Jupiter', 'Carbon dioxide');
    expect(wrong).toEqual(right);
  });

  await test.step('the teacher has the grades at once, and the pupils after the end', async () => {
    await section('Grades').click();
    const rows = desk.getByRole('table', { name: 'Pupils' }).getByRole('row');
    await expect(rows).toHaveText([/Pupil/, /^Ada.*3 of 3/, /^Nobody.*0 of 3/]);

    await section('Class').click();
    await button(desk, 'End').click();
    await button(dialog, 'End the lesson').click();
    await expect(ada.page.locator('.figures')).toHaveText('Score3Solved2');
    await expect(nobody.page.locator('.figures')).toHaveText('Score0Solved0');
    await ada.audit('exam-results');

    await link(nobody.page, 'Which planet').click();
    await expect(nobody.page.getByRole('main')).toContainText(/Not right.*Jupiter/s);
    await expect(nobody.page.getByRole('main')).not.toContainText('Answer saved');
    await nobody.audit('exam-solution');
  });

  await test.step('the teacher chooses practice, and is told when a setting leaves no choice', async () => {
    await section('Questions').click();
    const choice = desk.getByRole('combobox', { name: 'Test or practice' });
    await expect(choice).toHaveValue('after_end');
    await choice.selectOption('Practice');
    await button(desk, 'Save').click();
    await expect.poll(async () => (await readHunt()).document!.verdicts).toBe('at_once');
    await teacher.audit('exam-settings');

    const clues = [{ id: 'planet', title: 'Planet', answers: ['Jupiter'], attempts: { limit: 2 } }];
    await cluster.api('POST', '/hunts', { id: 'twice', occasion: 'lesson', state: 'draft', clues });
    await desk.goto(`${cluster.publicUrl}/admin/h/twice/build`);
    await expect(desk.getByRole('main')).toContainText(/This lesson is practice.*Planet.*allows several attempts/s);
    await teacher.audit('exam-practice');
  });
});
