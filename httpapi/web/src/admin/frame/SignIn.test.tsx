import { beforeEach, expect, test } from 'vitest';
import { advance, expectAccessible, fill, problem, screen, SECOND, server, textOf, user, within } from '../../testing';
import {
  ADMIN,
  allowClusterPage,
  allowHuntsPage,
  button,
  field,
  JUDGE,
  oldTown,
  openConsole,
  ORGANIZER,
  press,
  shown,
  team,
} from '../../testing/console';
import type { Staff } from '../data/session';

/** The tokens that the server accepts. */
let tokens: Record<string, Staff>;
/** The token for which the browser has a session. */
let cookie: string | undefined;

beforeEach(() => {
  tokens = { cairn_a_admin: ADMIN, cairn_o_first: ORGANIZER, cairn_o_second: ORGANIZER, cairn_r_judge: JUDGE };
  cookie = undefined;

  const staffOf = (token = '') => tokens[token] ?? problem(401, 'unauthenticated');
  server.on('GET /v1/whoami', ({ headers }) => staffOf(headers.get('Authorization')?.replace('Bearer ', '') ?? cookie));
  server.on('POST /v1/session', ({ body: { token = '' } }) => {
    if (tokens[token]) cookie = token;
    return staffOf(token);
  });
  server.on('DELETE /v1/session', () => void (cookie = undefined));
  server.on('GET /v1/session/oidc', {});
  allowHuntsPage();
});

async function signIn(pasted: string) {
  await fill(field('Token or sign-in link'), pasted);
  await user.keyboard('{Enter}');
}

const sections = () =>
  within(screen.getByRole('navigation', { name: 'Console' }))
    .getAllByRole('link')
    .map(textOf);

test('a wrong token is rejected', async () => {
  await openConsole('');

  await signIn('cairn_o_wrong');

  expect(screen.getByRole('alert')).toHaveTextContent('That token is not valid');
  await expectAccessible();
});

// WebKit's tracking prevention deletes local storage, and keeps the server's cookies.
test('a browser that has lost its session key says so, and whom to ask', async () => {
  server.on('GET /v1/whoami', problem(401, 'unauthenticated', { reason: 'session_key' }));

  await openConsole('');

  expect(screen.getByRole('alert')).toHaveTextContent('ask the organizer who invited you for a new one');
});

test('a link signs an organizer in, leaves the address, and shows only the organizer’s hunt', async () => {
  server.on('GET /v1/hunts', { hunts: [oldTown(), oldTown({ id: 'old-town-open', title: 'A public hunt' })] });

  await openConsole('#token=cairn_o_first');

  expect(cookie).toBe('cairn_o_first');
  expect(location.hash).toBe('');
  expect(screen.getAllByRole('heading', { level: 2 }).map(textOf)).toEqual(['The Old Town Trail']);
  expect(sections()).toEqual(['Hunts']);
});

test('the public view of another organizer’s hunt is no page of the console', async () => {
  cookie = 'cairn_o_first';

  await openConsole('h/theirs/teams', { hunt: oldTown({ id: 'theirs', document: undefined }) });

  expect(shown()).toContain('There is no such page');
});

test('a session that ends loses no input', async () => {
  cookie = 'cairn_o_first';
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [] });
  server.on('POST /v1/hunts/{hunt}/teams', () => {
    server.on('GET /v1/hunts/{hunt}/teams', { teams: [team('Owls')] });
    return { team: team('Owls'), token: 'cairn_t_owls' };
  });
  await openConsole('h/old-town/teams');
  server.allow('GET /v1/hunts/{hunt}/leaderboard');
  await press('Add a team');
  await fill(field('Name'), 'Owls');

  // Returning to the tab checks the session.
  delete tokens.cairn_o_first;
  document.dispatchEvent(new Event('visibilitychange'));
  await advance(SECOND);
  expect(shown()).toContain('Your session has ended');

  await signIn(`${location.origin}/admin#token=cairn_o_second`);
  await press('Add');
  expect(server.bodies('POST /v1/hunts/{hunt}/teams')).toEqual([{ name: 'Owls', kind: 'normal' }]);
  expect(screen.getByRole('link', { name: 'Owls' })).toBeVisible();
});

test('after a sign-out, a judge signs in and gets only the inbox and the gallery', async () => {
  cookie = 'cairn_o_first';
  await openConsole('', { hunt: oldTown({ document: undefined, has_prizes: false }) });

  await press(/account and settings/);
  await press('Sign out');
  expect(cookie).toBeUndefined();

  await signIn('cairn_r_judge');
  expect(location.pathname).toBe('/admin/h/old-town/inbox');
  expect(sections()).toEqual(['Inbox', 'Gallery', 'Big screen']);
});

test('a link asks before it replaces a session', async () => {
  cookie = 'cairn_a_admin';
  await openConsole('#token=cairn_r_judge');
  expect(shown()).toContain('You are signed in as Admin. This link signs you out, and in as Judge of old-town.');
  await expectAccessible();

  await press('Cancel');
  expect(cookie).toBe('cairn_a_admin');
  expect(button(/^Admin.*account and settings/)).toHaveTextContent('Admin');

  location.hash = '#token=cairn_r_judge';
  await advance(SECOND);
  await press('Switch');
  expect(cookie).toBe('cairn_r_judge');
  expect(location.pathname).toBe('/admin/h/old-town/inbox');
});

test('without a quorum, an admin’s token opens the Cluster page, and becomes a session later', async () => {
  let quorum = false;
  server.on('GET /v1/whoami', ({ headers }) => {
    if (!cookie && !headers.has('Authorization')) return problem(401, 'unauthenticated');
    return quorum ? ADMIN : problem(503, 'unavailable');
  });
  server.on('POST /v1/session', ({ body }) => {
    if (!quorum) return problem(503, 'unavailable');
    cookie = body.token;
    return ADMIN;
  });
  allowClusterPage();

  await openConsole('cluster#token=cairn_a_admin');
  expect(screen.getByRole('table', { name: 'Nodes' })).toBeVisible();
  expect(server.last('GET /v1/cluster').headers.get('Authorization')).toBe('Bearer cairn_a_admin');

  quorum = true;
  await advance(10 * SECOND);
  expect(cookie).toBe('cairn_a_admin');
  expect(server.last('GET /v1/cluster').headers.has('Authorization')).toBe(false);
});
