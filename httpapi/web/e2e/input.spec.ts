/** Bad input gets a message that says what to do, spends no attempt and loses nothing. */

import type { Page } from '@playwright/test';
import { writeFileSync } from 'node:fs';
import { renderSVG } from 'uqr';
import { expect, test } from './fixtures';
import { button, chooseFile, createHunt, join, picture, verdicts } from './player';

const place = { lat: 47.2, lon: 8.5 };
const clues = [
  { id: 'pier', title: 'The pier', location: { ...place, show: 'exact' }, answers: [{ kind: 'geo', ...place }] },
  { id: 'gate', title: 'The gate', answers: [{ kind: 'code', value: 'GATE-CODE-1234' }], attempts: { limit: 1 } },
  { id: 'pose', title: 'The pose', answers: [{ kind: 'photo', review: 'before' }] },
  { id: 'word', title: 'The word', answers: ['kelp'] },
  { id: 'sign', title: 'The sign', location: { ...place, show: 'none', required_within_m: 50 }, answers: ['oak'] },
];

/** Gives the open scanner a picture of a QR code. */
function scanPicture(page: Page, text: string): Promise<void> {
  const svg = renderSVG(text, { border: 4 }).replace('<svg', '<svg width="400" height="400"');
  return chooseFile(page, 'Use a picture', Buffer.from(svg), 'image/svg+xml');
}

test('denied permissions are explained', async ({ cluster, device }) => {
  const code = await createHunt(cluster, { id: 'denied', clues });
  const phone = await device('denied', { permissions: [] });
  const { page } = phone;
  await join(phone, 'denied', code);
  await page.getByRole('link', { name: 'The pier' }).click();
  await button(page, 'I am here').click();
  await expect(page.getByRole('alert')).toContainText('Location is blocked');
  await phone.audit('location-denied');
  await page.goBack();
  await button(page, 'Scan a code').click();
  await expect(page.getByRole('alert')).toContainText('The camera is blocked');
  await phone.audit('camera-denied');
  await button(page, 'Type the code').click();
  await expect(page.getByRole('textbox', { name: 'Station code' })).toBeFocused();
  await expect(page.getByRole('textbox', { name: 'Station code' })).toHaveAttribute('spellcheck', 'false');
  expect(await verdicts(cluster, 'denied')).toEqual([]);
});

test('a poor fix is not sent, and an answer from the wrong place is kept', async ({ cluster, device }) => {
  const code = await createHunt(cluster, { id: 'fix', clues });
  const phone = await device('fix');
  const { page } = phone;
  await page.clock.install();
  await join(phone, 'fix', code);
  await page.getByRole('link', { name: 'The pier' }).click();
  for (const [accuracy, message] of [
    [3000, 'Precise Location'],
    [120, 'not accurate enough'],
  ] as const) {
    await phone.moveTo(place.lat, place.lon, accuracy);
    await button(page, 'I am here').click();
    await expect(page.getByText('Waiting for a better position')).toBeVisible();
    await page.clock.fastForward(15_000);
    await expect(page.getByRole('alert')).toContainText(message);
  }
  await button(page, 'I am here').click();
  await phone.moveTo(place.lat, place.lon);
  await page.getByRole('link', { name: 'Back to clues' }).click();

  await phone.moveTo(place.lat + 0.01, place.lon);
  await page.getByRole('link', { name: 'The sign' }).click();
  await page.getByRole('textbox', { name: 'Your answer' }).fill('oak');
  await button(page, 'Submit').click();
  await expect(page.getByText('You have to be at the place')).toBeVisible();
  const guesses = page.getByRole('list', { name: 'Your team’s guesses' }).getByRole('listitem');
  await expect(guesses).toHaveText([/oak.*Not at the place.*Send again/]);
  await phone.audit('not-there');
  await phone.moveTo(place.lat, place.lon);
  await button(page, 'Send again').click();
  await expect.poll(() => verdicts(cluster, 'fix')).toEqual(['correct', 'not_there', 'correct']);
  await expect(guesses).toHaveText([/oak.*Correct/, /oak.*Not at the place/]);
});

test('only a station code of this hunt is submitted', async ({ cluster, device }) => {
  const code = await createHunt(cluster, { id: 'scan', clues });
  const phone = await device('scan');
  const { page } = phone;
  await join(phone, 'scan', code);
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

test('a photo must be a picture, and is sent small, upright and without metadata', async ({ cluster, device }) => {
  const code = await createHunt(cluster, { id: 'photo', clues });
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
  const stored = await page.request.get(new URL((await sent.getAttribute('src'))!, cluster.url).href);
  expect((await stored.body()).includes('Exif')).toBe(false);
  expect(await verdicts(cluster, 'photo')).toEqual(['pending']);
});

test('an expired session keeps the queued guess and the draft', async ({ cluster, device }) => {
  const code = await createHunt(cluster, { id: 'expired', clues });
  const phone = await device('expired');
  const { page } = phone;
  const answer = page.getByRole('textbox', { name: 'Your answer' });
  await join(phone, 'expired', code);
  await page.getByRole('link', { name: 'The word' }).click();
  await phone.setOnline(false);
  await answer.fill('weed');
  await button(page, 'Submit').click();
  await expect(button(page, 'Offline, 1 to send')).toBeVisible();
  await answer.fill('kel');
  const { team } = await cluster.api<{ team: { join_code: string } }>('POST', '/hunts/expired/teams/otters/token');
  await phone.setOnline(true);

  await expect(page.getByText('1 saved guess will be sent')).toBeVisible();
  await page.reload();
  await page.getByRole('textbox', { name: 'Team code' }).fill('no such code');
  await button(page, 'Continue').click();
  await expect(page.getByRole('alert')).toContainText('No team of this hunt has that code');
  await phone.audit('expired');
  await page.getByRole('textbox', { name: 'Team code' }).fill(team.join_code.toLowerCase());
  await button(page, 'Continue').click();
  await button(page, 'Join team').click();
  await expect(answer).toHaveValue('kel');
  await expect.poll(() => verdicts(cluster, 'expired')).toEqual(['incorrect']);
});

test('a station link waits for the team and for a tap, and stays in the address bar until then', async ({
  cluster,
  device,
}) => {
  const code = await createHunt(cluster, { id: 'link', clues });
  const phone = await device('link');
  const { page } = phone;
  await phone.open('/h/link/c#GATE-CODE-1234');
  await expect(page.getByText('Your station code is saved')).toBeVisible();
  expect(page.url()).toBe(`${cluster.url}/h/link/c#GATE-CODE-1234`);
  await phone.open(`/h/link/join#${code}`);
  await expect(button(page, 'Join team')).toBeVisible();
  expect(page.url()).toBe(`${cluster.url}/h/link/join#${code}`);
  expect(await phone.context.cookies()).toEqual([]);
  await button(page, 'Join team').click();
  await expect(button(page, 'Send code')).toBeVisible();
  await expect(page).toHaveURL(`${cluster.url}/h/link/c#GATE-CODE-1234`);
  await page.reload();
  await phone.audit('station');
  expect(await verdicts(cluster, 'link')).toEqual([]);
  await button(page, 'Send code').click();
  await expect(page.getByRole('status').filter({ hasText: 'Correct!' })).toContainText('The gate');
  await expect(page).toHaveURL(`${cluster.url}/h/link/c`);

  await test.step('after the cookies are cleared, the first scan of the card joins', async () => {
    await page.goto('about:blank');
    await phone.context.clearCookies();
    await phone.open(`/h/link/join#${code}`);
    await page.getByRole('link', { name: 'The word' }).click();
    await page.getByRole('textbox', { name: 'Your answer' }).fill('kelp');
    await button(page, 'Submit').click();
    await expect.poll(() => verdicts(cluster, 'link')).toEqual(['correct', 'correct']);
  });
});
