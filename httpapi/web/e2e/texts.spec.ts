import { readFile } from 'node:fs/promises';
import { expect, test } from './fixtures';
import { button, chooseFile, createHunt, picture, showAdvanced } from './player';

test('a hunt is translated in the editor and in a spreadsheet', async ({ cluster, organizer }) => {
  const clues = [{ id: 'tree', title: 'Tree', prompt: 'Which tree is it?', answers: ['oak'] }];
  await createHunt(cluster, { id: 'translated', clues });
  const { page } = await organizer('/h/translated/build');
  const field = (path: string) => page.locator(`.input[data-path="${path}"]`);
  await page.locator('summary', { hasText: 'Languages' }).click();
  for (const language of ['English', 'German']) {
    await page.getByLabel(/is written in|Another language/).selectOption({ label: language });
    await button(page, 'Add').click();
  }
  await page.getByLabel('Language being edited').selectOption({ label: 'German (4 to do)' });
  await field('title').fill('Hafenrunde');
  await button(page, 'Next to do').click();
  await expect(field('clues[0].title')).toBeFocused();
  await field('clues[0].prompt').fill('Welcher Baum ist es?');
  await field('clues[0].answers[0].value').fill('Eiche');
  await expect(page.locator('.editor-phone')).toContainText('Welcher Baum');
  await button(page, 'Save').click();
  await expect(button(page, 'Saved')).toBeVisible();

  await page.getByRole('navigation', { name: 'Rounds and clues' }).getByRole('button', { name: 'settings' }).click();
  await page.locator('summary', { hasText: 'Languages' }).click();
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Download texts').click()]);
  const texts = await readFile(await download.path(), 'utf8');
  expect(texts).toContain('Which tree is it?,Welcher Baum ist es?');
  expect(texts).toContain('oak,Eiche');
  await chooseFile(page, 'Import translations', Buffer.from(texts.replace('Tree,', 'Tree,Baum')), 'text/csv');
  await expect(page.getByText('Imported 1 translation')).toBeVisible();
  await expect(button(page, 'Next to do')).toBeHidden();
});

test('the brand of a private hunt is shown to a card, and in print', async ({ cluster, organizer, device }) => {
  const clues = [{ id: 'gate', answers: [{ kind: 'code' }] }];
  const code = await createHunt(cluster, { id: 'branded', public: false, clock: { start: 'team' }, clues });
  const desktop = await organizer('/h/branded/build');
  const { page } = desktop;
  await showAdvanced(page);
  await page.locator('summary', { hasText: 'Logo and color' }).click();
  await page.getByRole('textbox', { name: 'Color', exact: true }).fill('0057b8');
  await expect(page.getByLabel('Choose a color')).toHaveCSS('width', '56px');
  for (const name of ['Logo', 'Cover picture']) {
    const buffer = await picture(page, 'image/png', 300, 100);
    const group = page.getByRole('group', { name, exact: true });
    await group.locator('input').setInputFiles({ name, mimeType: 'image/png', buffer });
    await expect(group.getByRole('img', { name })).toBeVisible();
  }
  await button(page, 'Save').click();
  await expect(button(page, 'Saved')).toBeVisible();

  const phone = await device('phone');
  await phone.open(`/h/branded/join#${code}`);
  const join = button(phone.page, 'Join team');
  await expect(join).toHaveCSS('background-color', 'rgb(0, 87, 184)');
  await expect(phone.page.locator('.logo')).toHaveJSProperty('naturalWidth', 300);
  await expect(phone.page.locator('meta[name=theme-color]')).toHaveAttribute('content', '#0057b8');
  await phone.page.emulateMedia({ colorScheme: 'dark' });
  await expect(join).toHaveCSS('color', 'rgb(17, 17, 17)');
  await join.click();
  await expect(phone.page.locator('.bar .logo')).toBeVisible();

  const [sheets] = await Promise.all([
    desktop.context.waitForEvent('page'),
    page.getByRole('button', { name: /^Print/ }).click(),
  ]);
  await expect(sheets.locator('.station .logo')).toBeVisible();
});
