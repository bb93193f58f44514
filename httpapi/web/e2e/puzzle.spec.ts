import { solveSearch } from '../src/testing/solver';
import { expect, test } from './fixtures';
import { button, createHunt, join } from './player';

test('a word search from the editor is printed, and is solved without a signal', async ({
  cluster,
  organizer,
  device,
}) => {
  const clues = [
    { id: 'cold', title: 'Brr', answers: ['Crème glacée'] },
    { id: 'warm', answers: ['tea'] },
  ];
  const code = await createHunt(cluster, { id: 'party', offline: 'all', clues });

  const { page: editor } = await organizer('/h/party/build?clue=cold');
  await button(editor, 'Make a puzzle').click();
  await button(editor, 'Word search').click();
  await button(editor, 'Save').click();
  await expect(button(editor, 'Saved')).toBeVisible();
  const svg = await editor
    .locator('.editor-embed img')
    .evaluate(async ({ src }: HTMLImageElement) => (await fetch(src)).text());

  await editor.evaluate(() => void (window.print = () => (document.body.dataset.printed = 'true')));
  await button(editor, 'Print this task').click();
  await expect(editor.locator('body')).toHaveAttribute('data-printed');
  await editor.emulateMedia({ media: 'print' });
  await expect(editor.getByRole('img')).toHaveCount(1);
  await expect(editor.getByRole('textbox')).toHaveCount(0); // such as the answer's

  const phone = await device('phone', { colorScheme: 'dark' });
  const main = phone.page.getByRole('main');
  await join(phone, 'party', code);
  await expect(main).toContainText('Ready for offline play');
  await phone.setOnline(false);
  await main.getByRole('link', { name: 'Brr' }).click();
  await expect(main.locator('.markdown img')).not.toHaveJSProperty('naturalWidth', 0);
  await button(main, '2, 3').tap();
  await expect(button(main, '2, 3')).toHaveAttribute('aria-pressed', 'true');
  await phone.audit('word search');

  const words = await main.locator('.markdown strong').innerText();
  await main
    .getByRole('textbox')
    .first()
    .fill(solveSearch(svg, `**${words}**`));
  await phone.page.keyboard.press('Enter');
  await expect(phone.page.locator('.verdict')).toContainText('Correct!');
});
