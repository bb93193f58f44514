import { expect, test } from './fixtures';
import { button, chooseFile, createHunt, join, recording, verdicts } from './player';

test('a teacher hides a task behind a sheet, and a team follows the story to its end', async ({
  cluster,
  device,
  organizer,
}) => {
  const code = await createHunt(cluster, {
    id: 'owl',
    intro: 'The owl has lost her glasses.',
    ending: 'She can read again.',
    clues: [
      { id: 'tree', title: 'The tree', points: 10, prompt: 'What is it?', answers: ['oak'], after: 'A feather falls.' },
      {
        id: 'pond',
        title: 'The pond',
        unlock: 'tree',
        location: { lat: 47.2, lon: 8.5 },
        arrive: { within_m: 30 },
        prompt: 'The glasses lie in the reeds.',
        answers: [{ kind: 'continue' }],
      },
    ],
  });
  const teacher = await organizer('/h/owl/build?clue=tree');
  const editor = teacher.page;
  await chooseFile(editor, 'Add audio or video', recording, 'audio/wav');
  await editor.getByLabel('Before teams see the task').selectOption('They must scan a sheet at the place');
  await editor.getByRole('textbox', { name: 'Directions' }).fill('Look behind the gym.');
  await editor.getByRole('radio', { name: 'Preview' }).check();
  await editor.getByRole('radio', { name: 'On the way' }).check();
  await expect(editor.getByRole('group', { name: 'What teams see' })).toContainText('Scan the code at the station');
  await expect(editor.locator('.editor-embed audio')).toBeVisible();
  await button(editor, 'Save').click();
  await expect(button(editor, 'Saved')).toBeVisible();
  const { document } = await cluster.api<{ document: { stations: { code: string }[] } }>('GET', '/hunts/owl');

  const phone = await device('owl');
  const { page } = phone;
  const main = page.getByRole('main');
  await join(phone, 'owl', code);
  await expect(main).toContainText('The owl has lost her glasses.');
  await page.getByRole('link', { name: /^The tree/ }).click();
  await expect(main).toContainText('Look behind the gym.');

  await phone.open(`/h/owl/c#${document.stations[0]!.code}`);
  await expect(main).toContainText('What is it?');
  await expect(main.locator('audio')).toHaveJSProperty('duration', 1);

  // A teammate solves the clue.
  await cluster.api('POST', '/hunts/owl/teams/otters/submissions', { clue: 'tree', answer: 'oak' });
  await expect(main).toContainText('A feather falls.');
  await button(page, 'Back').click();
  await expect(main).toContainText('A feather falls.');

  // A phone that joins now has only the latest part above its clues.
  const late = await device('owl-late');
  await join(late, 'owl', code);
  await expect(late.page.locator('.chapter')).toHaveText([/A feather falls/]);

  await page.getByRole('link', { name: /^The pond/ }).click();
  await phone.moveTo(47.2, 8.5);
  await button(page, 'I am here').click();
  await button(page, 'Continue').click();
  await expect(main).toContainText('She can read again.');
  await page.getByText('Read the story again').click();
  await expect(main).toContainText('The owl has lost her glasses.');
  await phone.audit('story');
  expect(await verdicts(cluster, 'owl')).toEqual(['arrived', 'correct', 'arrived', 'correct']);
});
