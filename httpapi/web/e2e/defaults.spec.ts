/** A hunt file, the API, an import and the console give a new hunt the same values. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from '@playwright/test';
import type { Hunt } from '../src/data/model';
import type { Cluster } from './cluster';
import { expect, test } from './fixtures';
import { button, choosePeriod, paste, showAdvanced } from './player';

const QUIZ =
  '1. What has keys?\nAnswer: piano\n2. Which city is in Norway?\nA) Malmö\nB) Bergen\nC) Aarhus\nAnswer: B\n';
const QUESTIONS = [
  { id: 'keys', points: 10, answers: ['piano'] },
  {
    id: 'city',
    points: 10,
    choices: ['Malmö', 'Bergen', 'Aarhus'].map((text) => ({ id: text[0]!.toLowerCase(), text })),
    answers: [{ kind: 'choice', value: 'b' }],
  },
];
const twice = (clue: object) => ['one', 'two'].map((id) => ({ id, ...clue }));

/** Each occasion has the same two clues as a list and as a document. `choose` answers the console's questions. */
const OCCASIONS = [
  {
    occasion: 'party',
    form: 'party/riddles',
    list: '1. Look in the fridge\n2. Look under the bed\n',
    clues: twice({ answers: [{ kind: 'code' }] }),
  },
  { occasion: 'lesson', form: 'lesson', list: QUIZ, clues: QUESTIONS, choose: choosePeriod },
  {
    occasion: 'photos',
    form: 'photos',
    list: '1. The cake\n2. The first dance\n',
    clues: twice({ points: 10, answers: [{ kind: 'photo' }] }),
    choose: (page: Page) => choosePeriod(page).then(() => page.getByText('Children too').click()),
  },
  {
    occasion: 'walk',
    form: 'walk',
    list: QUIZ,
    clues: QUESTIONS,
    choose: (page: Page) => page.getByLabel('Map background').selectOption(''),
  },
  {
    form: 'more',
    list: QUIZ,
    clues: QUESTIONS,
    choose: (page: Page) => page.getByText('Any order', { exact: true }).click(),
  },
];

/** The caller's own choices, the content, and the period, for which only the console asks. */
const NOT_COMPARED = ['id', 'state', 'time_zone', 'languages', 'title', 'ending', 'privacy'];
const CONTENT_OF_CLUE = ['id', 'prompt', 'points', 'choices', 'answers', 'meta'];

const without = (object: object, fields: string[]) =>
  Object.fromEntries(Object.entries(object).filter(([field]) => !fields.includes(field)));

/** Returns what a hunt states, and what its defaults add. Together they are all of its values. */
async function valuesOf(cluster: Cluster, id: string) {
  const { document, defaults } = await cluster.api<Hunt>('GET', `/hunts/${id}`);
  const settings = ({ clues = [], registration_code, ...hunt }: NonNullable<Hunt['document']>) => ({
    ...without(hunt, NOT_COMPARED),
    hasCode: !!registration_code,
    clues: clues.map((clue) => without(clue, CONTENT_OF_CLUE)),
  });
  return { stated: settings(document!), filled: settings(defaults as never) };
}

async function makeInConsole(page: Page, { list, choose }: (typeof OCCASIONS)[number]): Promise<string> {
  await page.locator('.editor-list-rows').getByRole('textbox').first().focus();
  await paste(page, list);
  await expect(page.getByText(/^The text became 2 /)).toBeVisible();
  await choose?.(page);
  await page.screenshot({ path: test.info().outputPath('form.png'), fullPage: true });
  await page.getByRole('button', { name: /^Make my/ }).click();
  await page.waitForURL(/\/h\//);
  return page.url().match(/\/h\/([^/]+)/)![1]!;
}

for (const each of OCCASIONS) {
  const { occasion, form, list, clues } = each;
  test(`all interfaces give the same values to ${occasion ?? 'a hunt without an occasion'}`, async ({
    cluster,
    organizer,
  }) => {
    async function createFromFile(name: string, text: string) {
      writeFileSync(join(cluster.dir, name), text);
      await cluster.cli('hunt', 'create', '-f', join(cluster.dir, name));
    }
    await cluster.api('POST', '/hunts', { id: 'api', occasion, clues });
    await createFromFile('file.yaml', JSON.stringify({ id: 'file', occasion, clues }));

    const source = join(cluster.dir, 'import.txt');
    writeFileSync(source, list);
    await createFromFile('import.yaml', await cluster.cli('hunt', 'import', source, `--occasion=${occasion ?? ''}`));

    const inConsole = await makeInConsole((await organizer(`/new/${form}`)).page, each);

    const expected = await valuesOf(cluster, 'api');
    expect(expected.filled).toMatchObject({ defaults: 2, matching: 'forgiving' });
    for (const id of ['file', 'import', inConsole]) expect(await valuesOf(cluster, id), id).toEqual(expected);
  });
}

test('the console shows the defaults of a hunt from the API, and turns them off', async ({ cluster, organizer }) => {
  await cluster.api('POST', '/hunts', { id: 'test', occasion: 'lesson', clues: QUESTIONS });
  const read = () => cluster.api<Hunt>('GET', '/hunts/test');
  const { page } = await organizer('/h/test/live');

  await button(page, 'Close joining').click();
  await expect.poll(read).toMatchObject({ registration: 'closed' });

  await page.goto(`${cluster.url}/admin/h/test/build`);
  await showAdvanced(page);
  await page.getByText('Privacy', { exact: true }).click();
  await page.getByRole('checkbox', { name: 'Hide all ranks f', checked: true }).click();
  await page.locator('[data-section=attempts]').click();
  await expect(page.locator('[data-path="attempts.limit"]')).toHaveValue('1');
  await page.locator('[data-path="attempts.limit"]').fill('3');
  await page.screenshot({ path: test.info().outputPath('settings.png') });
  await button(page, 'Save').click();

  await expect.poll(read).toMatchObject({ document: { leaderboard: 'shown', attempts: { limit: 3 } } });
  const { document, leaderboard, registration } = await read();
  expect({ registration, isHidden: leaderboard === 'none' }).toEqual({ registration: 'closed', isHidden: false });
  expect(document).not.toHaveProperty('matching');

  await page.goto(`${cluster.url}/admin/h/test/live`);
  await button(page, 'End').click();
  await expect(page.getByRole('dialog').getByRole('link', { name: 'Grades (CSV)' })).toBeVisible();
  await page.screenshot({ path: test.info().outputPath('end.png') });
});
