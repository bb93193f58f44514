import { openDB } from 'idb';
import { beforeEach, expect, test } from 'vitest';
import { advance, MINUTE, problem, server } from '../../testing';
import { backend, clue, openApp, openTab, PHOTO, press, screenText, sendPhoto } from '../../testing/player';

/** Returns the places in which the app still has the team's photo, or its id. */
async function tracesOfPhoto(): Promise<string[]> {
  const db = await openDB('cairn');
  const found = {
    page: document.body.innerHTML.includes(PHOTO),
    state: JSON.stringify(await db.getAll('state')).includes(PHOTO),
    outbox: (await db.count('outbox')) > 0,
    photos: (await db.count('photos')) > 0,
  };
  db.close();
  return Object.entries(found).flatMap(([place, hasIt]) => (hasIt ? [place] : []));
}

beforeEach(async () => {
  const hunt = { public: false, privacy: { retain: '1s' } };
  await openApp('clues/pose', { hunt, clues: [clue('pose', { kinds: ['photo'] })] });
  backend.willJudge('pending');
  await sendPhoto();
  expect(await tracesOfPhoto()).toEqual(['page', 'state', 'outbox', 'photos']);
});

test('a phone keeps no photo after signing out', async () => {
  await openTab('Team');
  await press('Sign out');
  await press('Sign out');

  expect(await tracesOfPhoto()).toEqual([]);
  expect(Object.keys(localStorage)).toEqual([]);
});

test('a phone keeps no photo after the team’s data is erased', async () => {
  const timeline = backend.timelineWith({ type: 'erased' }).map((event) => ({ ...event, media: undefined }));

  await backend.change({ timeline });

  expect(await tracesOfPhoto()).toEqual([]);
  expect(document.querySelector('.photos')).toBeNull();
});

test('a phone keeps no photo after the team’s data has expired, which ends its session', async () => {
  server.on('GET /v1/hunts/{hunt}', problem(404, 'not_found'));

  backend.endSession();
  await advance(MINUTE);

  expect(screenText()).toContain('You were signed out');
  expect(await tracesOfPhoto()).toEqual([]);
});
