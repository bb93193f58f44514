/** The notice before an automatic erasure, whose date comes from a real server. */

import { readFileSync } from 'node:fs';
import { expect, test } from './fixtures';

test('a teacher is warned before the names are erased, and saves the grades', async ({ cluster, organizer }) => {
  async function teach(id: string, retain: string) {
    const clues = [{ id: 'gas', points: 1, answers: ['oxygen'] }];
    await cluster.api('POST', '/hunts', { id, title: `Quiz ${id}`, occasion: 'lesson', privacy: { retain }, clues });
    await cluster.api('POST', `/hunts/${id}/teams`, { id: 'ada', name: 'Ada Stone' });
    await cluster.api('POST', `/hunts/${id}/teams/ada/submissions`, { clue: 'gas', answer: 'oxygen' });
    await cluster.api('POST', `/hunts/${id}/state?confirm=true`, { state: 'closed' });
  }
  await teach('soon', '7d');
  await teach('later', '90d');
  const { page } = await organizer();

  // Only the lesson whose erasure is near has the notice.
  await expect(page.getByText(/^Erasure: /)).toHaveCount(1);
  await page.getByRole('link', { name: 'Quiz soon' }).click();
  const { first_at } = await cluster.api<{ first_at: string }>('GET', '/hunts/soon/retention');
  const day = await page.evaluate((at) => new Date(at).toLocaleDateString('en', { dateStyle: 'medium' }), first_at);
  await expect(page.getByText(/^Pupils’ names and any remaining .* will be erased from/)).toContainText(day);

  // Its link leads to the grades, which still have the names.
  await page.getByRole('link', { name: 'Save what you need' }).click();
  const grades = page.getByRole('link', { name: 'Grades (CSV)' });
  const [file] = await Promise.all([page.waitForEvent('download'), grades.click()]);
  expect(readFileSync(await file.path(), 'utf8')).toContain('Ada Stone');
});
