/** A hunt on a home's Wi-Fi: over plain HTTP, where a page gets neither the camera nor the location. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from '@playwright/test';
import { LAN_HOST } from './device';
import { expect, onEmptyServer } from './fixtures';
import { photograph } from './photo';
import { button, chooseFile, createHunt, picture, verdicts } from './player';

const test = onEmptyServer(LAN_HOST);

const place = { lat: 47.2, lon: 8.5 };
const clues = [
  { id: 'shed', title: 'The shed', location: { show: 'exact' }, answers: [{ kind: 'geo', ...place }] },
  { id: 'pond', title: 'The pond', location: place, arrive: { within_m: 30 }, answers: ['frog'] },
  { id: 'tree', title: 'The tree', location: { ...place, required_within_m: 50 }, answers: ['oak'] },
  { id: 'gate', title: 'The gate', answers: [{ kind: 'geo', ...place }, 'green'] },
  { id: 'cheer', title: 'The cheer', answers: [{ kind: 'video' }] },
];

/** Presses a button that must open the phone's camera app, and gives it the result. */
async function capture(page: Page, name: string, file: string | Buffer): Promise<void> {
  const opened = page.waitForEvent('filechooser');
  await chooseFile(page, name, file);
  expect(await (await opened).element().getAttribute('capture')).toBe('environment');
}

test('Start replaces what cannot work, and a phone plays with its camera app', async ({
  cluster,
  device,
  organizer,
}) => {
  const code = await createHunt(cluster, { id: 'garden', state: 'draft', clues });
  const app = `${cluster.url.replace('127.0.0.1', LAN_HOST)}/h/garden`;
  const phone = await device('garden');
  const { page } = phone;
  const main = page.getByRole('main');
  async function open(clue: string) {
    await page.getByRole('link', { name: 'Clues', exact: true }).click();
    await page.getByRole('link', { name: clue }).click();
  }

  await test.step('the lobby tests only what the hunt uses and the address allows', async () => {
    await phone.open(`/h/garden/join#${code}`); // browsers treat loopback as secure
    await button(page, 'Join team').click();
    await expect(button(page, 'Test location')).toBeVisible();
    await expect(button(page, 'Test camera')).toBeVisible();

    await page.goto(`${app}/join#${code}`);
    expect(await page.evaluate(() => isSecureContext)).toBe(false);
    await button(page, 'Join team').click();
    await expect(main).toContainText('The hunt has not started yet');
    await expect(main).not.toContainText('Check your phone');
  });

  const desk = await organizer('/h/garden/live');
  const dialog = desk.page.getByRole('dialog');
  await test.step('Start names the clues that need a location', async () => {
    await button(desk.page, 'Start now').click();
    await expect(dialog).toContainText('3 clues cannot be played at this address');
    await expect(dialog.getByRole('listitem')).toHaveText([/The shed.*code/, /The pond.*code/, /The tree.*anywhere/]);
    await expect(dialog).not.toContainText('found nothing');
    await desk.audit('start-needs-location');
  });

  await test.step('if they stay, a player is told so, and sees no error', async () => {
    await cluster.api('POST', '/hunts/garden/state', { state: 'open' });
    for (const clue of ['The pond', 'The tree', 'The shed']) {
      await open(clue);
      await expect(main).toContainText('This clue needs your location');
      await expect(main.locator('.tone-bad, .answer button')).toHaveCount(0);
    }
    await phone.audit('lan-no-location');
    await open('The gate');
    await expect(main.locator('.answer button')).toHaveText(['Submit']);
  });

  await test.step('one press replaces them', async () => {
    await button(dialog, 'Use printed codes instead').click();
    await expect(button(dialog, 'Station sheets')).toBeVisible();
    await expect(dialog).toContainText('found nothing');
    await desk.audit('start-changed');
  });

  type Stored = { document: { stations: { code: string }[]; clues: { answers: { value: string }[] }[] } };
  const { document } = await cluster.api<Stored>('GET', '/hunts/garden');
  await test.step('Scan reads a photo', async () => {
    await open('The shed');
    await expect(main).toContainText('Marked on the map');
    await capture(page, 'Scan a code', await picture(page, 'image/jpeg', 400, 300));
    await expect(page.getByRole('alert')).toContainText('No QR code was found');
    await phone.audit('lan-no-code');
    const near = { width: 1200, x: 0.5, y: 0.5, turn: 0.3, tilt: 0.3 };
    await capture(
      page,
      'Take a picture',
      await photograph(page, `${app}/c#${document.clues[0]!.answers[0]!.value}`, near),
    );
    await expect(main).toContainText('Correct!');

    await open('The pond');
    const far = { width: 200, x: 0.7, y: 0.35, turn: 0.4, tilt: 0.2 };
    await capture(page, 'Scan a code', await photograph(page, `${app}/c#${document.stations[0]!.code}`, far));
    await expect(page.getByRole('textbox', { name: 'Your answer' })).toBeVisible();

    await open('The tree');
    await page.getByRole('textbox', { name: 'Your answer' }).fill('oak');
    await button(page, 'Submit').click();
    await expect(main).toContainText('Correct!');
  });

  await test.step('a video that is too long is explained, and one that is too large is made smaller', async () => {
    const clip = (name: string) => join(import.meta.dirname, 'clips', name);
    /** Writes a file that ends with an empty box of 11 MiB, which a player skips. */
    function enlarged(content: Buffer): string {
      const padding = Buffer.alloc(11 << 20);
      padding.writeUInt32BE(padding.length);
      padding.write('free', 4);
      const path = join(cluster.dir, `large-${content.length}.mp4`);
      writeFileSync(path, Buffer.concat([content, padding]));
      return path;
    }

    await open('The cheer');
    await capture(page, 'Record a video', clip('long.mp4'));
    await expect(page.getByRole('alert')).toContainText('45 seconds long. Record one of at most 30 seconds');
    await phone.audit('lan-long-video');
    await capture(page, 'Record a video', enlarged(Buffer.alloc(0)));
    await expect(page.getByRole('alert')).toContainText('has 11 MB, and at most 10 MB can be sent');
    await capture(page, 'Record a video', enlarged(readFileSync(clip('short.mp4'))));
    await expect(main.locator('video')).toHaveJSProperty('videoWidth', 160);
    await button(page, 'Send video').click();
    await expect.poll(() => verdicts(cluster, 'garden')).toEqual(['correct', 'arrived', 'correct', 'pending']);
  });
});
