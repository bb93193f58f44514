import { beforeEach, expect, test, vi } from 'vitest';
import type { Hunt, Row } from '../data/model';
import {
  advance,
  at,
  browser,
  example,
  expectAccessible,
  fill,
  json,
  MINUTE,
  networkError,
  problem,
  screen,
  SECOND,
  server,
  textOf,
  user,
} from '../testing';
import { loadPage } from '../testing/load';

const HUNT = 'GET /v1/hunts/{hunt}';
const LEADERBOARD = 'GET /v1/hunts/{hunt}/leaderboard';

const openScreen = (url = '/h/old-town/board') => loadPage(url, () => import('./main'));

/** Returns the rows of the current page. */
const ranks = () => [...document.querySelectorAll('.ranks > li')].map(textOf);
const pageText = () => textOf(document.body);

/** Thirteen teams, from "Team 1" with 120 points down to "Team 13" without a solve. Every third team is a senior team. */
const TEAMS = Array.from({ length: 13 }, (_, i): Row => {
  const division = i % 3 ? 'Juniors' : 'Seniors';
  return { team: `t${i + 1}`, name: `Team ${i + 1}`, rank: i + 1, score: 10 * (12 - i), solves: 12 - i, division };
});

function serveHunt(fields: Partial<Hunt> = {}): void {
  server.on(
    HUNT,
    example(HUNT, { title: 'The Old Town Trail', ends_at: at(42 * MINUTE), divisions: undefined, ...fields }),
  );
}

function serveRanks(leaderboard: Row[], frozen = false): void {
  server.on(LEADERBOARD, ({ query: { division } }) => ({
    frozen,
    divisions: ['Juniors', 'Seniors'],
    leaderboard: leaderboard.filter((row) => !division || row.division === division),
  }));
}

beforeEach(() => {
  serveHunt();
  serveRanks(TEAMS);
  server.on('GET /v1/hunts/{hunt}/events', server.eventStream);
  server.on('GET /v1/hunts/{hunt}/screen', { notices: [], solves: [], photos: [] });
  server.allow('GET /v1/hunts/{hunt}/leaderboard/history');
});

test('it pages through the teams, and follows a change of the ranks', async () => {
  await openScreen();
  expect(ranks()).toHaveLength(10);
  expect(ranks()[0]).toMatch(/^1 Team 1 /);
  expect(textOf(screen.getByRole('timer'))).toMatch(/^Time left 41:5\d$/);

  await user.click(screen.getByRole('button', { name: 'Next page' }));
  expect(ranks().at(-1)).toMatch(/^– Team 13 /);
  await user.click(screen.getByRole('button', { name: 'Next page' }));

  serveRanks([{ ...TEAMS[12]!, rank: 1, score: 1000, solves: 1 }, ...TEAMS.slice(0, 12)]);
  await server.emit('leaderboard');
  expect(ranks()[0]).toMatch(/^1 Team 13 /);
});

test('it keeps its division through a reload', async () => {
  await openScreen();

  await user.click(screen.getByRole('radio', { name: 'Juniors' }));
  expect(ranks()).toHaveLength(8);
  await openScreen(location.href);

  expect(ranks()).toHaveLength(8);
  expect(ranks()[0]).toContain('Team 2 ');
});

test('it says that a pause does not move the end', async () => {
  await openScreen();

  serveHunt({ state: 'paused', ends_at: new Date(Date.now() + 600 * SECOND).toISOString() });
  await server.emit('hunt');

  expect(screen.getByRole('banner')).toHaveTextContent(/The hunt still ends at .*Paused/);
});

test('it shows a pause and a lost connection, and catches up afterwards', async () => {
  await openScreen();

  serveHunt({ state: 'paused' });
  await server.emit('hunt');
  expect(screen.getByRole('banner')).toHaveTextContent('Paused');

  vi.stubGlobal('fetch', async () => networkError());
  server.closeStreams();
  await advance(15 * SECOND);
  expect(screen.getByRole('status')).toHaveTextContent('Offline');

  serveHunt({ state: 'open' });
  vi.stubGlobal('fetch', server.fetch);
  dispatchEvent(new Event('online'));
  await advance(2 * SECOND);
  expect(screen.getByRole('timer')).toBeVisible();
});

test('it keeps its standings through an outage, and says how old they are', async () => {
  const graph = () => document.querySelector('.screen-graph .graph');
  await openScreen();

  // The hunt's partition has lost its quorum, and a replica has standings that are four minutes old.
  const stale = () => json({ frozen: false, leaderboard: TEAMS }, 200, { 'Cairn-Staleness': '4m10s' });
  server.on(LEADERBOARD, ({ query }) => (query.consistency === 'stale' ? stale() : problem(503, 'unavailable')));
  server.on('GET /v1/hunts/{hunt}/leaderboard/history', problem(503, 'unavailable'));
  await server.emit('outdated', { since: at(0) });
  expect(pageText()).toMatch(/Standings as of .*less than a minute ago.* They will update by themselves\./);
  expect(ranks()[0]).toContain('Team 1 ');
  expect(graph()).toBeVisible();

  await openScreen();
  expect(pageText()).toMatch(/Standings as of .*4 min ago/);
  expect(ranks()[0]).toContain('Team 1 ');

  serveRanks(TEAMS);
  server.on('GET /v1/hunts/{hunt}/leaderboard/history', example('GET /v1/hunts/{hunt}/leaderboard/history'));
  await server.emit('leaderboard');
  expect(pageText()).not.toContain('Standings as of');
  expect(graph()).toBeVisible();
});

test('it shows the frozen ranks until the reveal, even if an organizer has signed it in', async () => {
  serveRanks(TEAMS.slice(0, 2), true);
  await openScreen();
  expect(pageText()).toContain('Ranks are frozen');
  expect(server.last(LEADERBOARD).query.view).toBe('public');
  expect(server.last('GET /v1/hunts/{hunt}/leaderboard/history').query.view).toBe('public');
  expect(server.last('GET /v1/hunts/{hunt}/events').query.view).toBe('public');

  serveRanks(TEAMS.slice(0, 3));
  await server.emit('leaderboard');

  expect(ranks()).toHaveLength(3);
  expect(pageText()).not.toContain('Ranks are frozen');
});

test('it counts down to the deadline that all teams share', async () => {
  serveHunt({ ends_at: undefined });
  server.on('GET /v1/hunts/{hunt}/screen', { notices: [], solves: [], photos: [], deadline: at(90 * MINUTE) });

  await openScreen();

  expect(screen.getByRole('timer')).toHaveTextContent(/1:29:5\d/);
});

test('it invites players until the hunt is over', async () => {
  await openScreen();
  expect(pageText()).toContain('Scan to play');

  serveHunt({ state: 'closed' });
  await server.emit('hunt');

  expect(pageText()).not.toContain('Scan to play');
  await expectAccessible();
});

test('for a private hunt it asks for a token', async () => {
  server.on(HUNT, problem(404, 'not_found'));
  server.on('POST /v1/session', ({ body }) =>
    body.token === 'valid' ? example('POST /v1/session') : problem(401, 'unauthenticated'),
  );
  await openScreen();

  await fill(screen.getByLabelText(/organizer token$/), 'guess');
  await user.keyboard('{Enter}');
  expect(screen.getByRole('alert')).toHaveTextContent('not valid');
  expect(browser.loads).toEqual([]);
  await expectAccessible();

  await fill(screen.getByLabelText(/organizer token$/), 'valid');
  await user.keyboard('{Enter}');
  expect(browser.loads).toEqual([location.href]);

  serveHunt({ title: 'Staff Party' });
  serveRanks([]);
  await openScreen();
  expect(pageText()).toMatch(/Staff Party.*No teams yet/);
  await expectAccessible();
});

test('its address and its buttons choose a category', async () => {
  serveHunt({
    categories: [
      { id: 'vet', title: 'Veterans' },
      { id: 'mixed', title: 'Mixed' },
    ],
  });
  const members: Record<string, Row[]> = { vet: TEAMS.slice(1, 3), mixed: TEAMS.slice(2, 3) };
  server.on(LEADERBOARD, ({ query }) => ({
    frozen: false,
    leaderboard: members[query.category!]!.map((row, i) => ({ ...row, rank: i + 1 })),
  }));

  await openScreen('/h/old-town/board?category=vet');
  expect(ranks()).toEqual([expect.stringMatching(/^1 Team 2 /), expect.stringMatching(/^2 Team 3 /)]);

  await user.click(screen.getByRole('radio', { name: 'Mixed' }));
  expect(ranks()).toEqual([expect.stringMatching(/^1 Team 3 /)]);
});

test('a misspelled division in the address is named as the reason for an empty screen', async () => {
  const detail = 'division: the hunt has no division "Juniros"; it has Juniors, Seniors';
  serveHunt();
  server.on(LEADERBOARD, problem(400, 'invalid', { detail }));
  await openScreen('/h/old-town/board?division=Juniros');
  expect(pageText()).toContain(detail);
});
