import { expect, test } from 'vitest';
import {
  advance,
  browser,
  fill,
  fireEvent,
  held,
  networkError,
  problem,
  screen,
  SECOND,
  server,
  user,
} from '../../testing';
import { button, choose, field, front, openConsole, press, shown } from '../../testing/console';

const NOTICE = 'POST /v1/hunts/{hunt}/notices';

async function openTeam() {
  server.allowExamples();
  server.on('GET /v1/whoami', { role: 'admin', token_id: 'tk-admin' });
  await openConsole('h/old-town/teams/red');
}

async function typeAnnouncement(text: string) {
  await openTeam();
  await press('Announce');
  await fill(field('Announcement'), text);
}

test('an announcement to one team is sent as it was typed, like any other', async () => {
  await typeAnnouncement('Lunch at 12.\nCode is 2*3*4, costs $5 or $6 <each>');

  await press('Send');

  const text = 'Lunch at 12.  \nCode is 2\\*3\\*4, costs \\$5 or \\$6 \\<each>';
  expect(server.bodies(NOTICE)).toEqual([{ text, teams: ['red'] }]);
});

test('Escape asks before it discards typed text', async () => {
  await typeAnnouncement('Lunch');
  browser.confirms = false;

  const closes = front().dispatchEvent(new Event('cancel', { cancelable: true }));

  expect(closes).toBe(false);
  expect(browser.questions).toEqual(['What you have typed has not been sent. Discard it?']);
});

test('an error that arrives after its dialog was closed becomes a toast', async () => {
  const response = held<Response>();
  await typeAnnouncement('Lunch');
  server.on(NOTICE, () => response.promise);
  await press('Send');
  await press('Cancel');

  response.resolve(problem(409, 'conflict', { detail: 'the hunt has too many notices' }));
  await advance(SECOND);

  expect(shown()).toContain('The hunt has too many notices.');
});

test('the second half of a double click does not press the button of the dialog that the first has opened', async () => {
  await openTeam();
  await press('More actions');

  fireEvent.click(screen.getByRole('menuitem', { name: 'Replace join code' }), { detail: 1, clientX: 500 });
  await advance(250);
  fireEvent.click(button('Replace join code'), { detail: 1, clientX: 500 });
  await advance(SECOND);

  expect(server.requests('POST /v1/hunts/{hunt}/teams/{team}/join_code')).toEqual([]);
  expect(screen.getByRole('dialog')).toBeVisible();
});

test.each([
  [false, ['join_code']],
  [true, ['token']],
])('replacing a join code asks about its holders, and is one request (sign out: %s)', async (signOut, expected) => {
  await openTeam();
  await choose('More actions', 'Replace join code');

  if (signOut) await user.click(screen.getByRole('checkbox', { name: /Also sign out the phones/ }));
  await press('Replace join code');

  const codes = server.requests('POST /v1/hunts/{hunt}/teams/{team}/join_code').map(() => 'join_code');
  const tokens = server.requests('POST /v1/hunts/{hunt}/teams/{team}/token').map(() => 'token');
  expect([...codes, ...tokens]).toEqual(expected);
});

test('a deletion that finds nothing, after a lost response, has succeeded', async () => {
  const DELETE = 'DELETE /v1/hunts/{hunt}/teams/{team}';
  await openTeam();
  await choose('More actions', 'Delete team');
  server.on(DELETE, networkError);
  await press('Delete team');

  server.on(DELETE, problem(404, 'not_found'));
  await press('Delete team');

  expect(location.pathname).toBe('/admin/h/old-town/teams');
});

test('a time limit that cannot be read is an error, and does not remove the limit', async () => {
  await openTeam();
  await press('Edit');

  await fill(field('Time limit in minutes'), '90+');
  await press('Save');

  expect(screen.getByRole('alert')).toHaveTextContent('Enter a number of at least 0.1.');
  expect(server.requests('PATCH /v1/hunts/{hunt}/teams/{team}')).toEqual([]);
});
