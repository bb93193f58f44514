import type { Locator } from '@playwright/test';
import { expect, test } from './fixtures';

/** Clicks twice in the same place, like a person who does not look in between. */
async function doubleClick(control: Locator) {
  await expect(control).toBeEnabled();
  await control.scrollIntoViewIfNeeded();
  const { x, y, width, height } = (await control.boundingBox())!;
  await control.page().mouse.dblclick(x + width / 2, y + height / 2, { delay: 100 });
}

test('a double click marks one answer, and a new bonus replaces the mark', async ({ cluster, organizer }) => {
  const clues = [{ id: 'why', prompt: 'Why?', points: 4, answers: [{ kind: 'open' }] }];
  await cluster.api('POST', '/hunts', { id: 'quiz', clues });
  for (const id of ['cleo', 'dev']) {
    await cluster.api('POST', '/hunts/quiz/teams', { id, name: id });
    await cluster.api('POST', `/hunts/quiz/teams/${id}/submissions`, { clue: 'why', answer: `Says ${id}` });
  }
  const score = async (team: string) =>
    (await cluster.api<{ score: number }>('GET', `/hunts/quiz/teams/${team}`)).score;

  // Unlike in other tests, the page must take quick presses for what they are; see Device.start.
  const { page } = await organizer('/h/quiz/inbox');
  await page.addInitScript(`addEventListener('beforeinput', (e) => e.isTrusted || e.stopImmediatePropagation(), true)`);
  await page.reload();
  const accept = page.getByRole('button', { name: /^Accept/ });

  await page.getByLabel('Points, of 4').pressSequentially('2+');
  await expect(accept).toBeDisabled();
  await page.keyboard.press('Backspace');
  await doubleClick(accept);
  await expect(page.getByRole('blockquote')).toHaveText('Says dev');
  await expect(accept).toBeEnabled();
  expect([await score('cleo'), await score('dev')]).toEqual([2, 0]);

  await page.goto(page.url().replace('/inbox', '/gallery'));
  await page.locator('label', { hasText: 'cleo' }).locator('bdi').click();
  await page.getByLabel('Bonus points').fill('3');
  await doubleClick(accept);
  await expect.poll(() => score('cleo')).toBe(5);
});
