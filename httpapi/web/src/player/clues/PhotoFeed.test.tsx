import { expect, test } from 'vitest';
import { at, expectAccessible, screen, server } from '../../testing';
import { backend, clue, items, JOIN_CODE, openApp, screenText, sendPhoto } from '../../testing/player';

const FEED = 'GET /v1/hunts/{hunt}/teams/{team}/feed';

const hunt = { privacy: { slideshow: true, feed: true } };

test('before joining, a team reads that its photos are shown to others', async () => {
  backend.signedIn = false;

  await openApp(`join#${JOIN_CODE}`, { hunt });

  expect(screen.getByRole('region', { name: 'Privacy' })).toHaveTextContent('on the big screen');
});

test('once its own photo counts, a team sees the photos of all teams', async () => {
  const photo = (team: string, media: string) => ({ team, team_name: team, media, form: 'photo' as const, at: at(0) });
  server.on(FEED, { photos: [photo('Sales', 'ab12'), photo('R/D', 'cd34')] });
  await openApp('clues/cover', { hunt, clues: [clue('cover', { kinds: ['photo'] })] });
  expect(server.requests(FEED)).toEqual([]);

  backend.willJudge('correct');
  await sendPhoto();

  expect(screenText()).toContain('Correct! +10');
  expect(server.last(FEED).query.clue).toBe('cover');
  expect(items('From all teams')).toEqual(['Sales', 'R/D']);
  expect(screen.getByRole('button', { name: /R\/D/ }).querySelector('img')!.src).toContain(
    '/v1/hunts/old-town/photos/cd34',
  );
  await expectAccessible();
});
