/**
 * Pages play on a cluster that another program runs and disturbs, and then check that each guess was recorded once.
 * TestProxiesWithPages sets the variables. The pages stop when the file PLAY_UNTIL exists.
 */

import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from '@playwright/test';
import type { Schemas } from '../src/data/model';
import { PHONE_CONTEXT } from './device';
import { expect, test } from './fixtures';
import { button } from './player';

const { PLAY_URL, PLAY_TOKEN, PLAY_UNTIL, PLAY_PAGES } = process.env;

test.skip(!PLAY_URL, 'runs in make test-deploy');
test.use({ baseURL: PLAY_URL, ignoreHTTPSErrors: true });

const TEAMMATES = ['Ana', 'Ben'];
/** Each player solves this many clues, with two wrong guesses before each solve. That lasts for over ten minutes. */
const CLUES = 50;
/** The mean time between the guesses of a player, in milliseconds. */
const THINKING_TIME = 5000;

const clues = TEAMMATES.flatMap((name) =>
  Array.from({ length: CLUES }, (_, i) => ({
    id: `${name.toLowerCase()}${i}`,
    title: `Station ${i} of ${name}`,
    points: 10,
    answers: [`${name} knows ${i}`],
  })),
);

/** Plays a teammate's share of the clues, and returns the guesses in their order. */
async function play(page: Page, name: string): Promise<string[]> {
  const made: string[] = [];
  for (const { title, answers } of clues.filter((clue) => clue.title.endsWith(name))) {
    await page.getByRole('link', { name: 'Clues', exact: true }).first().click();
    await page.getByRole('main').getByRole('link', { name: title }).first().click();

    for (const answer of [`${name} wonders ${made.length}`, `${name} doubts ${made.length}`, answers[0]!]) {
      await sleep(2 * THINKING_TIME * Math.random());
      if (existsSync(PLAY_UNTIL!)) return made;

      await page.getByRole('textbox', { name: 'Your answer' }).fill(answer);
      await button(page, 'Submit').click();
      made.push(answer);
      await expect(page.locator('.verdict')).toContainText(answer === answers[0] ? 'Correct!' : 'Not right');
    }
  }
  return made;
}

test('no guess is lost or counted twice', async ({ browser, request }) => {
  test.setTimeout(20 * 60_000);
  const api = async <T>(method: string, path: string, data?: object): Promise<T> => {
    const headers = { Authorization: `Bearer ${PLAY_TOKEN}` };
    return (await request.fetch(`/v1${path}`, { method, headers, data, failOnStatusCode: true })).json();
  };

  const players: { hunt: string; name: string; page: Page }[] = [];
  const errors: Error[] = [];
  while (players.length < Number(PLAY_PAGES)) {
    const hunt = `walk-${players.length}`;
    await api('POST', '/hunts', { id: hunt, title: 'Harbor Walk', clues });
    const otters = { id: 'otters', name: 'Otters' };
    const { team } = await api<{ team: { join_code: string } }>('POST', `/hunts/${hunt}/teams`, otters);

    for (const name of TEAMMATES) {
      const page = await (await browser.newContext(PHONE_CONTEXT)).newPage();
      page.on('pageerror', (error) => errors.push(error));
      await page.goto(`/h/${hunt}/join#${team.join_code}`);
      await button(page, 'Join team').click();
      await expect(button(page, 'Live')).toBeVisible();
      players.push({ hunt, name, page });
    }
  }

  const made = await Promise.all(players.map(({ page, name }) => play(page, name)));

  for (const [i, { hunt, name, page }] of players.entries()) {
    const path = `/hunts/${hunt}/teams/otters`;
    const recorded = async () => {
      const { submissions } = await api<Schemas['Submissions']>('GET', `${path}/submissions?page_size=1000`);
      return submissions.map(({ answer }) => answer).filter((answer) => answer?.startsWith(name));
    };
    await expect.poll(recorded).toEqual(made[i]!.toReversed());

    // The page has also received the solves of its teammate.
    const { score } = await api<{ score: number }>('GET', path);
    await expect(page.getByRole('banner')).toContainText(String(score));
    await expect(button(page, 'Live')).toBeVisible();
  }
  expect(errors).toEqual([]);
  console.log(`${made.flat().length} guesses of ${players.length} pages were recorded once each, in their order`);
});
