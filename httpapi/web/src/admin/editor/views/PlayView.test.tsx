import { expect, test } from 'vitest';
import { dialog, example, expectAccessible, problem, screen, server } from '../../../testing';
import { choose, press } from '../../../testing/console';
import { openEditor } from '../../../testing/editor';

test('a party begins with the link of a start slip, also after Start over', async () => {
  const team = example('GET /v1/hunts/{hunt}/teams/{team}', { id: 'play-it-yourself', join_code: 'START' });
  server.on('GET /v1/hunts/{hunt}/teams/{team}', team);
  server.allow('POST /v1/hunts/{hunt}/join');
  server.allow('POST /v1/hunts/{hunt}/teams/{team}/reset');
  await openEditor({ id: 'mia', occasion: 'party', clues: [{ id: 'dusk', answers: ['owl'] }] }, 'view=play');
  const first = screen.getByTitle('The app, as a test team sees it');
  expect(first).toHaveAttribute('src', '/h/mia/join#START');

  await choose('More for the test team', 'Start over');

  expect(first).not.toBeInTheDocument();
  expect(screen.getByTitle('The app, as a test team sees it')).toHaveAttribute('src', '/h/mia/join#START');
});

// The journey in e2e/editor.spec.ts plays in the frame.
test('playing a draft creates a test team, which this browser joins and a phone can join too', async () => {
  const team = example('GET /v1/hunts/{hunt}/teams/{team}', { id: 'play-it-yourself', join_code: '4QYA-WKRT-B5BD' });
  server.on('GET /v1/hunts/{hunt}/teams/{team}', problem(404, 'not_found'));
  server.on('POST /v1/hunts/{hunt}/teams', example('POST /v1/hunts/{hunt}/teams', { team }));
  server.allow('POST /v1/hunts/{hunt}/join');
  await openEditor({ id: 'park', state: 'draft', clues: [{ id: 'dusk', answers: ['owl'] }] });

  expect(screen.queryByRole('radio', { name: 'Play' })).toBeNull();
  await press('Play it yourself');
  expect(server.bodies('POST /v1/hunts/{hunt}/teams')).toEqual([{ id: team.id, name: 'Test team', kind: 'test' }]);
  expect(server.bodies('POST /v1/hunts/{hunt}/join')).toEqual([{ code: team.join_code }]);
  expect(screen.getByTitle('The app, as a test team sees it')).toHaveAttribute('src', '/h/park');
  await expectAccessible();

  await choose('More for the test team', 'Play on a phone');
  expect(dialog().getByRole('img', { name: 'Play on a phone' })).toBeVisible();

  await press('Close');
  await press('Stop playing');
  expect(screen.getByRole('heading', { name: 'Preview' })).toBeVisible();
});
