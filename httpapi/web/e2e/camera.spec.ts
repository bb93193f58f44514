/** Codes, photos and videos, which need a browser’s decoders and its canvas. */

import type { Page } from '@playwright/test';
import { writeFileSync } from 'node:fs';
import { renderSVG } from 'uqr';
import { expect, test } from './fixtures';
import { button, chooseFile, createHunt, join, picture, verdicts } from './player';

const clues = [
  { id: 'gate', title: 'The gate', answers: [{ kind: 'code', value: 'GATE-CODE-1234' }], attempts: { limit: 1 } },
  { id: 'pose', title: 'The pose', answers: [{ kind: 'photo', review: 'before' }] },
];

/** Gives the open scanner a picture of a QR code. */
function scanPicture(page: Page, text: string): Promise<void> {
  const svg = renderSVG(text, { border: 4 }).replace('<svg', '<svg width="400" height="400"');
  return chooseFile(page, 'Use a picture', Buffer.from(svg), 'image/svg+xml');
}

test('a denied camera is explained, and only a picture of this hunt’s stations is submitted', async ({
  cluster,
  device,
}) => {
  const code = await createHunt(cluster, { id: 'scan', clues });
  const phone = await device('scan', { permissions: [] });
  const { page } = phone;
  await join(phone, 'scan', code);

  await button(page, 'Scan a code').click();
  await expect(page.getByRole('alert')).toContainText('The camera is blocked');
  await phone.audit('camera-denied');
  await button(page, 'Type the code').click();
  await expect(page.getByRole('textbox', { name: 'Station code' })).toBeFocused();
  await expect(page.getByRole('textbox', { name: 'Station code' })).toHaveAttribute('spellcheck', 'false');

  await page.getByRole('link', { name: 'The gate' }).click();
  await button(page, 'Scan a code').click();
  for (const [text, message] of [
    ['https://example.org/menu', 'not part of this hunt'],
    [`${cluster.url}/h/other/c#GATE-CODE-1234`, 'another hunt'],
    [`${cluster.url}/h/scan/join#${code}`, 'a team card'],
  ] as const) {
    await scanPicture(page, text);
    await expect(page.getByRole('alert')).toContainText(message);
  }
  await phone.audit('foreign-code');
  await chooseFile(page, 'Use a picture', await picture(page, 'image/png', 100, 100));
  await expect(page.getByRole('alert')).toContainText('No QR code was found');
  expect(await verdicts(cluster, 'scan')).toEqual([]);

  // The clue allows one attempt, which the wrong station must not spend.
  await scanPicture(page, `${cluster.url}/h/scan/c#SOME-OTHER-CODE`);
  await expect(page.getByText('matches none of your open clues')).toBeVisible();
  await button(page, 'Scan a code').click();
  await scanPicture(page, `${cluster.url}/h/scan/c#GATE-CODE-1234`);
  await expect(page.getByRole('status').filter({ hasText: 'Correct!' })).toBeVisible();
});

/** Returns the places from which the browser can still get a photo or its id. */
function tracesOf(page: Page, url: string): Promise<string[]> {
  return page.evaluate(async (url) => {
    const result = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
    const db = await result(indexedDB.open('cairn'));
    const read = (store: string) => result(db.transaction(store).objectStore(store).getAll());
    const id = url.split('/').at(-1)!;
    const found = {
      page: document.body.innerHTML.includes(id),
      http: (await fetch(url, { cache: 'force-cache' })).ok,
      worker: !!(await caches.match(url, { ignoreVary: true })),
      state: JSON.stringify(await read('state')).includes(id),
      outbox: (await read('outbox')).length > 0,
      photos: (await read('photos')).length > 0,
    };
    db.close();
    return Object.entries(found).flatMap(([place, has]) => (has ? [place] : []));
  }, url);
}

test('a photo is sent small, upright and without metadata, and is gone after signing out', async ({
  cluster,
  device,
}) => {
  const code = await createHunt(cluster, { id: 'photo', public: false, clues });
  const phone = await device('photo');
  const { page } = phone;
  await join(phone, 'photo', code);
  await page.getByRole('link', { name: 'The pose' }).click();

  await chooseFile(page, 'Choose a picture', Buffer.from('%PDF-1.7'));
  await expect(page.getByRole('alert')).toContainText('not a picture');
  const large = `${cluster.dir}/large.jpg`; // passing a buffer of this size to the browser is slow
  writeFileSync(large, Buffer.alloc((40 << 20) + 1));
  await chooseFile(page, 'Choose a picture', large);
  await expect(page.getByRole('alert')).toContainText('too large');

  // An EXIF segment with one tag, orientation 6: the picture is to be turned clockwise.
  const exif = Buffer.from('ffe100224578696600004d4d002a00000008000101120003000000010006000000000000', 'hex');
  const jpeg = await picture(page, 'image/jpeg', 3200, 2400);
  await chooseFile(page, 'Choose a picture', Buffer.concat([jpeg.subarray(0, 2), exif, jpeg.subarray(2)]));
  await button(page, 'Send photo').click();

  await button(page, 'Enlarge picture: Photo').click();
  const sent = page.getByRole('dialog').getByRole('img', { name: 'Photo' });
  await expect(sent).toHaveJSProperty('naturalWidth', 1200);
  await expect(sent).toHaveJSProperty('naturalHeight', 1600);
  await expect(page.getByRole('dialog').getByRole('heading')).toHaveCount(0);
  const url = new URL((await sent.getAttribute('src'))!, cluster.url).href;
  expect((await (await page.request.get(url)).body()).includes('Exif')).toBe(false);
  expect(await verdicts(cluster, 'photo')).toEqual(['pending']);
  await expect.poll(() => tracesOf(page, url)).toEqual(['page', 'http', 'state', 'outbox', 'photos']);

  await page.keyboard.press('Escape');
  await page.getByRole('link', { name: 'Team', exact: true }).click();
  await button(page, 'Sign out').click();
  await button(page.getByRole('dialog'), 'Sign out').click();
  await expect.poll(() => page.evaluate(() => Object.keys(localStorage))).toEqual([]);
  await expect.poll(() => tracesOf(page, url)).toEqual([]);
});

test('a video is recorded offline for 30 s at most, and plays for a judge', async ({ cluster, device, organizer }) => {
  const clues = [{ id: 'cheer', title: 'The cheer', points: 5, answers: [{ kind: 'video' }] }];
  const code = await createHunt(cluster, { id: 'clip', photos: { slideshow: true }, clues });
  const phone = await device('clip', { permissions: ['camera', 'microphone'] });
  const { page } = phone;
  await page.clock.install();
  await join(phone, 'clip', code);
  await page.getByRole('link', { name: 'The cheer' }).click();

  await button(page, 'Record a video').click();
  await phone.setOnline(false);
  await button(page, 'Start recording').click();
  await phone.audit('video-recording');
  await expect(page.getByRole('dialog').getByRole('timer')).not.toHaveText(/30|29/);
  await page.clock.fastForward(30_000);
  await button(page, 'Send video').click();
  await phone.setOnline(true);

  const desk = await organizer('/h/clip/inbox');
  const video = desk.page.locator('video');
  await expect(video).toHaveJSProperty('videoWidth', 640);
  await button(desk.page, 'Accept').click();
  await expect(page.locator('.solved')).toContainText('+5');
  await expect(button(page, 'Play video: Video')).toBeVisible();

  await desk.open('/h/clip/board');
  await expect(video).not.toHaveJSProperty('currentTime', 0);
});
