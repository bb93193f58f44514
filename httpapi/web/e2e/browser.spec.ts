import { LAN_HOST } from './device';
import { expect, test } from './fixtures';
import { button, createHunt, join, verdicts } from './player';

const clues = [{ id: 'gate', title: 'The gate', points: 10, answers: ['friend'] }];

test('the app is installable, and each of its tabs stays current', async ({ cluster, device }) => {
  const code = await createHunt(cluster, { id: 'tabs', clues });
  const laptop = await device('tabs', { ownBrowser: true });
  await join(laptop, 'tabs', code);
  const devtools = await laptop.context.newCDPSession(laptop.page);
  expect(await devtools.send('Page.getInstallabilityErrors')).toEqual({ installabilityErrors: [] });

  const second = await laptop.context.newPage();
  await second.goto(`${cluster.url}/h/tabs/clues/gate`);
  await expect(button(second, 'Live')).toBeVisible();
  const guess = (answer: string) =>
    cluster.api('POST', '/hunts/tabs/teams/otters/submissions', { clue: 'gate', answer });
  await guess('foe');
  await expect(second.getByRole('main')).toContainText('foe');

  await laptop.page.close();
  laptop.page = second;
  await guess('stranger');
  await expect(second.getByRole('main')).toContainText('stranger');
});

test('on plain HTTP, a queued guess survives closing the page and a pause', async ({ cluster, device }) => {
  const code = await createHunt(cluster, { id: 'lan', clues });
  const phone = await device('lan');
  const { page } = phone;
  const app = `${cluster.url.replace('127.0.0.1', LAN_HOST)}/h/lan`;
  await page.goto(`${app}/join#${code}`);
  expect(await page.evaluate(() => isSecureContext)).toBe(false);
  await button(page, 'Join team').click();
  await page.getByRole('link', { name: 'The gate' }).click();
  await phone.setOnline(false);
  await page.getByRole('textbox', { name: 'Your answer' }).fill('friend');
  await button(page, 'Submit').click();
  await expect(button(page, 'Offline, 1 to send')).toBeVisible();

  await page.goto('about:blank');
  await cluster.api('POST', '/hunts/lan/state', { state: 'paused' });
  await phone.setOnline(true);
  await page.goto(app);
  await expect(button(page, 'Live, 1 to send')).toBeVisible();
  await cluster.api('POST', '/hunts/lan/state', { state: 'open' });
  await expect(button(page, 'Live')).toBeVisible();
  expect(await verdicts(cluster, 'lan')).toEqual(['correct']);
});

test("a private hunt's tiles are allowed after joining, also through the stored page", async ({ cluster, device }) => {
  // Another host on the proxy's port is another origin.
  const origin = new URL(cluster.url.replace('127.0.0.1', LAN_HOST)).origin;
  const map = { tiles: `${origin}/games/icons/64.png?{z}/{x}/{y}`, attribution: 'Test tiles' };
  const location = { lat: 56.5, lon: -2, show: 'exact' };
  const code = await createHunt(cluster, { id: 'secret', public: false, map, clues: [{ ...clues[0], location }] });
  const phone = await device('secret');
  const { page } = phone;
  await join(phone, 'secret', code);
  await expect(page.locator('meta[name="cairn-tiles"]')).toHaveAttribute('content', '');
  await expect.poll(() => phone.cachedUrls()).toContain(`${cluster.url}/h/secret`);

  const tile = page.waitForRequest((request) => request.url().startsWith(origin));
  await page.getByRole('link', { name: 'Map' }).click();
  await expect(page.locator('img.leaflet-tile').first()).toHaveJSProperty('naturalWidth', 64);
  expect(await (await tile).headerValue('Referer')).toBe(`${new URL(cluster.url).origin}/`);
});
