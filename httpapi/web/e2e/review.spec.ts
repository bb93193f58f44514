import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, test } from './fixtures';
import { button, chooseFile, createHunt, join, picture } from './player';

test('an organizer finds a photo and reviews it, and the team sees the outcome', async ({ cluster, device }) => {
  const clues = [{ id: 'pose', title: 'The pose', points: 5, answers: [{ kind: 'photo' }] }];
  const code = await createHunt(cluster, { id: 'review', ending: 'Dig under the oak.', clues });
  const phone = await device('review');
  const { page } = phone;
  const guesses = page.getByRole('list', { name: 'Your team’s guesses' }).getByRole('listitem');
  const photos = async (...flags: string[]): Promise<{ id: string; file: string }[]> =>
    JSON.parse(await cluster.cli('media', 'photos', 'review', '-o', 'json', ...flags)).photos;
  const adjust = (kind: string, reason: string) =>
    cluster.cli('team', 'adjust', 'review', 'otters', kind, '--clue', 'pose', '--reason', reason);
  async function send(width: number) {
    await chooseFile(page, 'Choose a picture', await picture(page, 'image/jpeg', width, 100));
    await button(page, 'Send photo').click();
    await expect(guesses.first()).toContainText('Being judged');
  }

  await join(phone, 'review', code);
  await page.getByRole('link', { name: 'The pose' }).click();
  await send(100);
  await page.goBack();
  await expect(page.getByRole('link', { name: 'The pose' })).toContainText('Being judged');
  await expect(page.getByText('There is nothing else to answer for now.')).toBeVisible();
  await expect(page.getByText('Dig under the oak.')).toBeHidden();
  await phone.audit('last-photo-waits');
  await adjust('unsolve', 'Somebody is missing');
  expect(await photos('--pending')).toEqual([]);
  await page.getByRole('link', { name: 'Your photo for “The pose” was not accepted' }).click();
  await expect(page.getByText('Somebody is missing')).toBeVisible();
  await phone.audit('photo-declined');

  await send(200);
  await expect(page.getByText('Somebody is missing')).toBeHidden();
  const dir = mkdtempSync(`${tmpdir()}/cairn-photos-`);
  try {
    const pending = await photos('--pending', '--save', dir);
    const second = (await photos())[1]!;
    expect(pending).toMatchObject([{ id: second.id, file: `${dir}/otters_pose_${second.id.slice(0, 8)}.jpeg` }]);
    expect(readFileSync(pending[0]!.file).length).toBeGreaterThan(0);
  } finally {
    rmSync(dir, { recursive: true });
  }
  await adjust('solve', 'Well done');
  await expect(guesses).toContainText(['Accepted', 'Not accepted']);
  expect(await photos('--pending')).toEqual([]);
  await page.goBack();
  await expect(page.getByText('Dig under the oak.')).toBeVisible();
});

test('the lobby warns of an early end, and a team without a solve has no place', async ({ cluster, device }) => {
  const ends_at = new Date(Date.now() + 3_600_000).toISOString();
  const clues = [{ id: 'word', answers: ['kelp'] }];
  const code = await createHunt(cluster, { id: 'short', ends_at, clock: { start: 'team', limit: '2h' }, clues });
  const phone = await device('short');
  const { page } = phone;
  await join(phone, 'short', code);
  await expect(page.getByText('The hunt ends for all teams at')).toBeVisible();
  await phone.audit('lobby-early-end');
  await page.getByRole('link', { name: 'Ranks' }).click();
  await expect(page.getByRole('listitem').filter({ hasText: 'Otters' })).toContainText('Rank –');

  await page.setViewportSize({ width: 1920, height: 1080 });
  await phone.open('/h/short/board');
  await expect(page.getByText('Scan to play')).toBeVisible();
  await cluster.cli('hunt', 'close', 'short');
  await expect(page.getByText('Scan to play')).toBeHidden();
  await phone.audit('board-over');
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
  await expect(page.getByRole('list', { name: 'Your team’s guesses' })).toContainText(/Video.*Accepted/);
  await desk.open('/h/clip/board');
  await expect(video).not.toHaveJSProperty('currentTime', 0);
});
