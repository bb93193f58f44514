import type { Page } from '@playwright/test';
import { expect, onEmptyServer } from './fixtures';
import { print } from './paper';
import { button, chooseFile, recording } from './player';

const test = onEmptyServer();

async function answer(page: Page, text: string) {
  await page.getByRole('textbox', { name: /^Your (answer|number)/ }).fill(text);
  await button(page, 'Submit').click();
  await expect(page.getByRole('heading', { name: 'Solution', exact: true })).toBeVisible();
}

async function choose(page: Page, name: string) {
  await page.getByRole('radio', { name }).check();
  await button(page, 'Submit choice').click();
  await expect(page.getByRole('heading', { name: 'Solution', exact: true })).toBeVisible();
}

// The test calls neither the API nor the command line.
test('a museum opens a trail, and visitors play it after one press', async ({ cluster, device, organizer }) => {
  const curator = await organizer('/new', { token: cluster.adminToken, timezoneId: 'Europe/Paris' });
  const desk = curator.page;
  await desk.getByRole('button', { name: /^Museum trail/ }).click();
  await desk.getByRole('checkbox', { name: 'Français' }).check();
  await button(desk, 'Create hunt').click();
  await desk.getByText('Ida’s recipe').first().click();
  await chooseFile(desk, 'Add audio or video', recording, 'audio/wav');
  await expect(desk.locator('.editor-embed audio')).toBeVisible();
  await button(desk, 'Save').click();
  await expect(button(desk, 'Saved')).toBeVisible();
  await desk.getByRole('link', { name: 'Visits' }).click();
  const sheet = await print(button(desk, 'Print poster and sheets'), cluster.dir);
  const poster = sheet();
  await button(desk, 'Open the trail').click();
  await expect(button(desk, 'Open the trail')).toBeHidden();

  async function visitor(name: string, locale = 'en-US') {
    const phone = await device(name, { locale });
    let presses = 0;
    await phone.page.exposeFunction('countPress', () => presses++);
    await phone.page.addInitScript(`addEventListener('pointerdown', () => countPress(), true)`);
    return { phone, page: phone.page, main: phone.page.getByRole('main'), presses: () => presses };
  }

  await test.step('a visitor plays from the poster to the ending', async () => {
    const { phone, page, main, presses } = await visitor('ann');
    await page.goto(poster);
    await expect(button(page, 'Start')).toBeEnabled();
    await phone.audit('start-visit');
    await button(page, 'Start').click();
    await expect(main).toContainText('What did medieval painters take from the kitchen');
    await expect(main).toContainText('Ida Morel left us a locked box');
    expect(presses(), 'presses from the poster to the first task').toBe(1);
    await expect(page.getByRole('link', { name: 'Ranks' })).toBeHidden();

    const guide = main.locator('audio');
    await guide.press('Space');
    await expect(guide).toHaveJSProperty('currentTime', 1);
    await choose(page, 'Egg yolk');
    await expect(main).toContainText('tempera');

    await page.goto(sheet('The blue jar'));
    await choose(page, 'A stone');
    for (const [color, text] of Object.entries({ purple: 'sea snails', red: '5', yellow: '34' })) {
      await page.goto(sheet(`The ${color} jar`));
      await answer(page, text);
    }
    await page.getByRole('link', { name: 'Clues', exact: true }).click();
    await main.getByRole('link', { name: /^The paint box/ }).click();
    await page.getByRole('textbox', { name: /^Your (answer|number)/ }).fill('9274');
    await button(page, 'Submit').click();
    await page.getByRole('link', { name: 'Results', exact: true }).click();
    await expect(main).toContainText('only a small mirror');
    await expect(main).not.toContainText('1st place');
  });

  await test.step('another begins at a station, in French, and leaves', async () => {
    const { page, main, presses } = await visitor('bea', 'fr-FR');
    await page.goto(sheet('The red jar'));
    await main.locator('button.primary').click();
    await expect(main).toContainText('Combien de mains gauches');
    expect(presses(), 'presses from a station to its task').toBe(1);
    await main.getByRole('textbox').fill('5');
    await page.keyboard.press('Enter');
    await expect(main).toContainText('Ce rouge est de l’ocre');
  });

  await expect(desk.getByRole('img', { name: /2 visitors, 1 finished/ })).toBeVisible();
  await expect(desk.getByText('Time zone: Europe/Paris')).toBeVisible();
  await expect(desk.getByRole('row', { name: 'The red jar' }).getByRole('cell')).toHaveText([
    'The red jar',
    '1',
    '2',
    '0',
  ]);
  await curator.audit('visits');
});
