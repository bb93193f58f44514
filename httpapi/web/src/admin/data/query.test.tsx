import { expect, test } from 'vitest';
import { advance, at, example, MINUTE, SECOND, server, user, screen } from '../../testing';
import { allowLivePage, allowResultsPage, field, JUDGE, oldTown, openConsole, team } from '../../testing/console';

/** Returns the number of requests for a route while some time passes. */
async function readsIn(duration: number, route: Parameters<typeof server.requests>[0]): Promise<number> {
  const before = server.requests(route).length;
  for (let passed = 0; passed < duration; passed += 10 * SECOND) {
    await server.emit('heartbeat'); // no query gets it, but a silent stream would be replaced; this takes 2 s
    await advance(8 * SECOND);
  }
  return server.requests(route).length - before;
}

test('a team’s clues are read when one unlocks', async () => {
  const CLUES = 'GET /v1/hunts/{hunt}/teams/{team}/clues';
  server.on('GET /v1/hunts/{hunt}/teams/{team}', team('Kim'));
  server.on('GET /v1/hunts/{hunt}/teams/{team}/timeline', { events: [] });
  server.allow('GET /v1/hunts/{hunt}/notices');
  server.on(CLUES, example(CLUES, { clues: [], next_change_at: at(2 * MINUTE) }));
  await openConsole('h/old-town/teams/kim');
  await server.emit('reset');
  await user.click(field('What it sees'));

  server.on(CLUES, example(CLUES, { clues: [], next_change_at: undefined }));
  expect(await readsIn(MINUTE, CLUES)).toBe(0);
  expect(await readsIn(2 * MINUTE, CLUES)).toBe(1);
});

test('wrong answers are read after a guess, and once more when the node’s count has expired', async () => {
  const WRONG = 'GET /v1/hunts/{hunt}/wrong_answers';
  allowLivePage();
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [] });
  server.on('GET /v1/hunts/{hunt}/submissions', { submissions: [] });
  server.allow(WRONG, 'GET /v1/hunts/{hunt}/shared_answers');
  await openConsole('h/old-town/live/guesses', { hunt: oldTown({ offline: 'all' }) });
  await server.emit('reset');
  await readsIn(2 * MINUTE, WRONG);
  await advance(2 * SECOND);

  await server.emit('progress', { team: 'red', clue: 'gate', attempts: 1 });
  expect(await readsIn(30 * SECOND, WRONG)).toBe(1);
  expect(await readsIn(2 * MINUTE, WRONG)).toBe(1);
  expect(await readsIn(2 * MINUTE, 'GET /v1/hunts/{hunt}/late_play')).toBe(0);
});

test('a judge’s giveaways follow the stream', async () => {
  const PRIZES = 'GET /v1/hunts/{hunt}/prizes';
  const serve = (left: number) => server.on(PRIZES, { prizes: [{ id: 'mug', title: 'A mug', count: 9, left }] });
  serve(8);
  await openConsole('h/old-town/prizes', { staff: JUDGE });
  await server.emit('reset');
  await advance(10 * SECOND);
  expect(await readsIn(MINUTE, PRIZES)).toBe(0);

  serve(7);
  await server.emit('progress');
  expect(screen.getByText(/7 of 9/)).toBeVisible();
});

test('a webhook is read again only until it has recovered', async () => {
  const WEBHOOKS = 'GET /v1/hunts/{hunt}/webhooks';
  const webhook = example('POST /v1/hunts/{hunt}/webhooks');
  server.on(WEBHOOKS, { webhooks: [{ ...webhook, failure: 'status 500' }] });
  allowResultsPage();
  await openConsole('h/old-town/results');
  await readsIn(MINUTE, WEBHOOKS);

  server.on(WEBHOOKS, { webhooks: [webhook] });
  expect(await readsIn(MINUTE, WEBHOOKS)).toBe(1);
});
