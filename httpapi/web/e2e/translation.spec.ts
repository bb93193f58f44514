import { expect, test } from './fixtures';
import { button } from './player';

test('the editor marks outdated translations until they are changed or confirmed', async ({ cluster, organizer }) => {
  const tree = (prompt: string, answer: string) => ({
    id: 'tree',
    languages: ['de', 'en'],
    clues: [{ id: 'a', prompt: { de: prompt, en: 'Which tree is it?' }, answers: [{ de: answer, en: 'oak' }] }],
  });
  await cluster.api('POST', '/hunts', tree('Welcher Baum ist es', 'Eiche'));
  const { page } = await organizer('/h/tree/build?clue=a');
  await page.locator('[data-path="clues[0].prompt"]').fill('Welcher Baum ist es?');
  await page.locator('input[data-path^="clues[0].answers[0]"]').first().fill('Weide');
  await button(page, 'Save').click();
  await expect(button(page, 'Saved')).toBeVisible();

  await page.getByLabel('Language being edited').selectOption({ label: 'English (2 to do)' });
  await expect(page.getByText('The original has changed')).toHaveCount(2);
  await button(page, 'Still correct').first().click();
  await page.locator('input[data-path^="clues[0].answers[0]"]').first().fill('willow');
  await expect(page.getByText('The original has changed')).toHaveCount(0);

  await button(page, 'Save').click();
  await expect(button(page, 'Saved')).toBeVisible();
  const { document } = await cluster.api<{ document: object }>('GET', '/hunts/tree');
  expect(document).not.toHaveProperty('outdated_translations');
});
