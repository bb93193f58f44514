import { expect, test } from './fixtures';
import { button, chooseFile, createHunt, join, picture } from './player';

test('a child hears the organizer’s voice and picks a picture, without a signal', async ({
  cluster,
  device,
  organizer,
}) => {
  const choices = [
    { id: 'a', text: 'Oak' },
    { id: 'b', text: 'Elm' },
  ];
  const clues = [
    { id: 'start', title: 'The start', answers: [{ kind: 'continue' }] },
    { id: 'leaf', title: 'The leaf', choices, answers: [{ kind: 'choice', value: 'a' }] },
  ];
  const code = await createHunt(cluster, { id: 'park', order: 'fixed', offline: 'all', clues });

  const desktop = await organizer('/h/park/build?clue=leaf', { permissions: ['microphone'] });
  const desk = desktop.page;
  await button(desk, 'Record your voice').first().click();
  await button(desk, 'Start recording').click();
  await expect(desk.getByRole('dialog').getByRole('timer')).not.toHaveText(/60|59/);
  await button(desk, 'Stop recording').click();
  await expect(desk.getByLabel('Your recording')).toBeVisible();
  await desktop.audit('voice');
  const uploaded = desk.waitForResponse(/\/media\?clean=true/);
  await button(desk, 'Use this recording').click();
  expect(await (await uploaded).json()).toMatchObject({ type: 'audio/wav' });

  await chooseFile(desk, 'Choice 1: add a picture', await picture(desk, 'image/jpeg', 300, 200));
  await expect(button(desk, 'Choice 1: remove the picture')).toBeVisible();
  await button(desk, 'Save').click();
  await expect(button(desk, 'Saved')).toBeVisible();

  // The clue is still locked when the signal ends, so its files can only come from the pack.
  const phone = await device('child');
  const { page } = phone;
  await join(phone, 'park', code);
  await expect(page.getByRole('main')).toContainText('Ready for offline play');
  await phone.setOnline(false);
  await page.getByRole('link', { name: 'The start' }).click();
  await button(page, 'Continue').click();

  await page.locator('.play-button').click();
  await expect(page.locator('audio')).not.toHaveJSProperty('currentTime', 0);
  await expect(page.getByAltText('Oak')).toHaveJSProperty('naturalWidth', 300);
  await expect(page.getByRole('main')).not.toContainText('Oak');
  await page.getByAltText('Oak').click();
  await phone.audit('picture-choices');
  await button(page, 'Submit choice').click();
  await expect(page.getByRole('main')).toContainText('Correct!');
});
