import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { Locator } from '@playwright/test';
import { LAN_HOST, type Device } from './device';
import { expect, test } from './fixtures';
import { print } from './paper';
import { button, chooseFile, choosePeriod, noise, paste, picture } from './player';

test.use({ clusterOptions: { publicHost: LAN_HOST } });

/** Follows a link to a zip, and returns the names of its files. */
async function download(link: Locator): Promise<string[]> {
  const [zip] = await Promise.all([link.page().waitForEvent('download'), link.click()]);
  return execFileSync('unzip', ['-Z1', await zip.path()], { encoding: 'utf8' })
    .trim()
    .split('\n')
    .sort();
}

test('a wedding gets its slideshow and its album without a judge', async ({ cluster, device }) => {
  const host = await device('host', { viewport: { width: 1280, height: 800 }, hasTouch: false });
  const desk = host.page;
  const openSection = (name: string) => desk.getByRole('navigation').getByRole('link', { name, exact: true }).click();

  async function arrive(name: string, link: string) {
    const guest = await device(name);
    await guest.page.goto(link);
    await guest.page.getByRole('textbox').fill(name);
    await button(guest.page, 'Join').click();
    await expect(guest.page.getByRole('link', { name: /The cake/ })).toBeVisible();
    return guest;
  }

  let width = 600; // makes each picture a different file
  async function sendPhoto({ page }: Device, mission: string, file?: Buffer) {
    await page.getByRole('link', { name: mission }).first().click();
    await chooseFile(page, 'Choose a picture', file ?? (await picture(page, 'image/jpeg', width++, 400)));
    await button(page, 'Send photo').click();
  }

  // The host pastes the missions, prints the poster, and starts.
  await desk.goto(`${cluster.publicUrl}/admin/new#token=${cluster.adminToken}`);
  await desk.getByRole('button', { name: /^Photo hunt/ }).click();
  await desk.getByRole('textbox').first().focus();
  await paste(desk, 'The cake\nThe first dance\nThe oldest guest');
  await expect(desk.getByRole('button', { name: /^Undo/ })).toBeVisible();
  await choosePeriod(desk);
  await button(desk, 'Make my hunt').click();
  const printed = await print(button(desk, 'Print poster'), cluster.dir, (tab) =>
    tab.getByLabel('Name of the Wi-Fi').fill('Rose Garden'),
  );
  const poster = printed('Rose Garden');
  await button(desk, 'Start now').click();
  await button(desk.getByRole('dialog'), 'Start now').click();
  const [screen] = await Promise.all([
    host.context.waitForEvent('page'),
    desk.getByRole('link', { name: 'Big screen' }).click(),
  ]);

  // Ada's photo is on the screen at once. It has a size that prints, and its noise does not make it a larger file.
  const ada = await arrive('Ada', poster);
  const uploaded = ada.page.waitForResponse(
    (response) => response.request().method() === 'POST' && response.url().includes('/media'),
  );
  await sendPhoto(ada, 'The cake', await noise(ada.page));
  await expect(ada.page.getByText('Thank you!').first()).toBeVisible();
  await expect(ada.page.getByText('big screen'), 'the join page has said it').toBeHidden();
  await expect(screen.getByRole('figure')).toContainText('Ada');
  await expect(screen.getByRole('figure').locator('img').first()).toHaveJSProperty('naturalWidth', 2560);
  expect(((await (await uploaded).json()) as { size: number }).size).toBeLessThanOrEqual(1_500_000);

  // Ben is late, scans the big screen, and loses the signal in the garden.
  const shown = join(cluster.dir, 'screen.png');
  await screen.screenshot({ path: shown });
  const scanned = execFileSync('zbarimg', ['--quiet', '--raw', shown], { encoding: 'utf8', stdio: 'pipe' });
  const ben = await arrive('Ben', scanned.trim());
  await ben.setOnline(false);
  await sendPhoto(ben, 'The first dance');
  await expect(button(ben.page, 'Offline, 1 to send')).toBeVisible();
  await ben.setOnline(true);

  // Cleo sends any picture for the points. The host rejects one and hides the other.
  const cleo = await arrive('Cleo', poster);
  await openSection('Gallery');
  await sendPhoto(cleo, 'The cake');
  await desk.getByRole('checkbox', { name: /Cleo/ }).check();
  await button(desk, 'Reject').click();
  await cleo.page.getByRole('navigation').getByRole('link').first().click();
  await sendPhoto(cleo, 'The oldest guest');
  await desk.getByRole('button', { name: /^Hide(?=.*Cleo)(?=.*oldest)/ }).click();
  await expect(desk.getByRole('checkbox', { name: /Ben/ })).toBeVisible();

  // Ada sends a picture by mistake, and takes it back. It leaves the big screen and the open Gallery.
  await ada.page.getByRole('navigation').getByRole('link').first().click();
  await sendPhoto(ada, 'The oldest guest');
  const mistake = desk.getByRole('checkbox', { name: /(?=.*Ada)(?=.*oldest)/ });
  await expect(mistake).toBeVisible();
  await expect(screen.getByRole('figure')).toContainText(/Ada.*oldest/);
  await button(screen, 'Pause the slideshow').click();
  await button(ada.page, 'Take back').click();
  await button(ada.page.getByRole('dialog'), 'Take back').click();
  await expect(button(ada.page, 'Choose a picture')).toBeVisible();
  await expect(mistake).toBeHidden();
  await expect(screen.getByRole('figure')).not.toContainText(/Ada.*oldest/);

  // No photo waits for a judge at the end, but Ben is in the garden again.
  await ben.page.getByRole('navigation').getByRole('link').first().click();
  await ben.setOnline(false);
  await sendPhoto(ben, 'The oldest guest');
  await expect(button(ben.page, 'Offline, 1 to send')).toBeVisible();
  await openSection('Live');
  await expect(desk.getByText('Guests must be on the same Wi-Fi')).toBeVisible();
  await expect(desk.getByRole('navigation').getByRole('link', { name: /^Inbox/ })).toBeHidden();
  await button(desk, 'End').click();
  await expect(desk.getByRole('dialog')).not.toContainText('not judged');
  await button(desk, 'End the hunt').click();

  // His photo arrives late, and waits in Gallery. A small picture was not enlarged.
  await expect(desk.getByRole('link', { name: 'Download the album' })).toBeVisible();
  await ben.setOnline(true);
  await expect(ben.page.getByText('The organizers have it').first()).toBeVisible();
  await ben.page.getByRole('link', { name: 'Album', exact: true }).click();
  await expect(ben.page.getByText('Some photos still wait')).toBeVisible();
  await desk.getByRole('link', { name: 'Open Gallery' }).click();
  const late = desk.getByRole('region', { name: '1 photo arrived late' });
  await late.getByRole('button', { name: /Ben/ }).click();
  await expect(desk.getByRole('dialog').locator('img')).toHaveJSProperty('naturalHeight', 400);
  await desk.keyboard.press('Escape');
  await button(late, 'Add to the album').click();
  await expect(late).toBeHidden();

  // The host and the guests get the same album.
  await openSection('Live');
  const album = ['Ada - The cake.jpg', 'Ben - The first dance.jpg', 'Ben - The oldest guest.jpg'];
  expect(await download(desk.getByRole('link', { name: 'Download the album' }))).toEqual(album);
  await ada.page.getByRole('link', { name: 'Album', exact: true }).click();
  expect(await download(ada.page.getByRole('link', { name: /^Download 3 photos/ }))).toEqual(album);

  // Dora finds the poster on the next morning.
  const dora = (await device('Dora')).page;
  await dora.goto(poster);
  await expect(dora.getByText('This game has ended')).toBeVisible();
});
