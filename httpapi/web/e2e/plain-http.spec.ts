/** A hunt on a home's Wi-Fi: over plain HTTP, where a page gets no camera, service worker or Web Locks. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from '@playwright/test';
import { LAN_HOST } from './device';
import { expect, test } from './fixtures';
import { photograph } from './photo';
import { button, chooseFile, createHunt, picture, verdicts } from './player';

test.use({ clusterOptions: { publicHost: LAN_HOST } });

test('a queued guess survives closing the page and a pause', async ({ cluster, device }) => {
  const clues = [{ id: 'gate', title: 'The gate', points: 10, answers: ['friend'] }];
  const code = await createHunt(cluster, { id: 'lan', clues });
  const phone = await device('lan');
  const { page } = phone;
  const app = `${cluster.publicUrl}/h/lan`;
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

/** Presses a button that must open the phone's camera app, and gives it the result. */
async function capture(page: Page, name: string, file: string | Buffer): Promise<void> {
  const opened = page.waitForEvent('filechooser');
  await chooseFile(page, name, file);
  expect(await (await opened).element().getAttribute('capture')).toBe('environment');
}

test('the phone’s camera app scans codes and records a video', async ({ cluster, device }) => {
  const code = await createHunt(cluster, {
    id: 'garden',
    stations: [{ id: 'pond', code: 'POND-CODE-1234' }],
    clues: [
      { id: 'shed', title: 'The shed', answers: [{ kind: 'code', value: 'SHED-CODE-1234' }] },
      { id: 'pond', title: 'The pond', arrive: { station: 'pond' }, answers: ['frog'] },
      { id: 'cheer', title: 'The cheer', answers: [{ kind: 'video' }] },
    ],
  });
  const app = `${cluster.publicUrl}/h/garden`;
  const phone = await device('garden');
  const { page } = phone;
  const main = page.getByRole('main');
  async function open(clue: string) {
    await page.getByRole('link', { name: 'Clues', exact: true }).click();
    await page.getByRole('link', { name: clue }).click();
  }
  await page.goto(`${app}/join#${code}`);
  await button(page, 'Join team').click();

  await test.step('Scan reads a photo, from near and from far', async () => {
    await open('The shed');
    await capture(page, 'Scan a code', await picture(page, 'image/jpeg', 400, 300));
    await expect(page.getByRole('alert')).toContainText('No QR code was found');
    await phone.audit('lan-no-code');

    const near = { width: 1200, x: 0.5, y: 0.5, turn: 0.3, tilt: 0.3 };
    await capture(page, 'Take a picture', await photograph(page, `${app}/c#SHED-CODE-1234`, near));
    await expect(main).toContainText('Correct!');

    await open('The pond');
    const far = { width: 200, x: 0.7, y: 0.35, turn: 0.4, tilt: 0.2 };
    await capture(page, 'Scan a code', await photograph(page, `${app}/c#POND-CODE-1234`, far));
    await expect(page.getByRole('textbox', { name: 'Your answer' })).toBeVisible();
  });

  await test.step('a video that is too long is explained, and a large video is made smaller', async () => {
    const clip = (name: string) => join(import.meta.dirname, 'clips', name);
    /** Writes a file that ends with an empty box of 11 MiB, which a video player skips. */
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
    await expect.poll(() => verdicts(cluster, 'garden')).toEqual(['correct', 'arrived', 'pending']);
  });
});
