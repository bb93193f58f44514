/** Opens the console in a component test, and does what organizers often do in it. */

import { screen } from '@testing-library/preact/pure';
import { offeredLink, session, startSession, type Staff } from '../admin/data/session';
import { App } from '../admin/frame/App';
import { reachable } from '../data/api';
import { fallback } from '../data/credentials';
import type { Hunt, Schemas, Team } from '../data/model';
import { guardPresses } from '../ui/presses';
import { startRouter } from '../ui/router';
import { clearToasts } from '../ui/Toasts';
import { guardUnsaved } from '../ui/unsaved';
import { at, HOUR } from './clock';
import { press, render, user } from './page';
import { example, json, problem, server } from './server';

export { button, field, front, items, press, shown } from './page';

export const ADMIN: Staff = { role: 'admin', token_id: 'tk-admin' };
export const ORGANIZER: Staff = { role: 'organizer', token_id: 'tk-organizer', hunt: 'old-town' };
export const JUDGE: Staff = { role: 'judge', token_id: 'tk-judge', hunt: 'old-town' };

/** Returns the open hunt "old-town" of the API's examples, with some of its fields and its document's replaced. */
export function oldTown(changes: Partial<Hunt> = {}, document: Partial<NonNullable<Hunt['document']>> = {}): Hunt {
  const hunt = example('GET /v1/hunts/{hunt}');
  return { ...hunt, document: { ...hunt.document!, ...document }, ...changes };
}

/** Makes the server return a hunt from now on, as a handler does that changes the hunt. It returns the hunt. */
export function serveHunt(hunt: Hunt): Hunt {
  server.on('GET /v1/hunts/{hunt}', json(hunt, 200, { ETag: `"${hunt.version}"` }));
  return hunt;
}

/** Returns a team that has not played. The id of the team "Night Owls" is "night-owls". */
export function team(name: string, fields: Partial<Team> = {}): Team {
  const id = name.toLowerCase().replaceAll(' ', '-');
  return { id, name, kind: 'normal', status: 'active', created_at: at(-HOUR), score: 0, solves: 0, ...fields };
}

/** Returns the rejection of a change that needs a confirmation. */
export function changesResults(places: Schemas['PlaceChange'][], fields: Partial<Schemas['ResultsChange']> = {}) {
  return problem(409, 'conflict', { reason: 'changes_results', results: { teams: places.length, places, ...fields } });
}

export const NO_LATE_PLAY: Schemas['LatePlay'] = {
  teams: [],
  undecided: 0,
  phones: 0,
  silent: 0,
  silent_phones: [],
  implausible: [],
};

// The following functions respond to the reads of a page that tests of several components open. Like `server.allow`,
// they keep the responses that the test has set.

export function allowHuntsPage(): void {
  server.fallBack('GET /v1/hunts', { hunts: [oldTown()] });
  server.fallBack('GET /v1/trash', { hunts: [] });
  server.allow('GET /v1/cluster');
}

export function allowLivePage(): void {
  server.fallBack('GET /v1/hunts/{hunt}/late_play', NO_LATE_PLAY);
  server.allow('GET /v1/hunts/{hunt}/progress', 'GET /v1/hunts/{hunt}/screen', 'GET /v1/hunts/{hunt}/leaderboard');
}

export function allowResultsPage(): void {
  server.fallBack('GET /v1/hunts/{hunt}/late_play', NO_LATE_PLAY);
  server.fallBack('GET /v1/hunts/{hunt}/teams', { teams: [] });
  server.fallBack('GET /v1/hunts/{hunt}/webhooks', { webhooks: [] });
  server.allow('GET /v1/hunts/{hunt}/leaderboard');
}

export function allowClusterPage(): void {
  server.fallBack('GET /v1/cluster/history', { points: [], events: [] });
  server.allow('GET /v1/cluster', 'GET /v1/cluster/partitions');
}

interface Options {
  /** The signed-in user. The default is an admin. */
  staff?: Staff;
  /** The hunt in the path. The default is oldTown(). */
  hunt?: Hunt;
}

let sessionStarted = false;

/**
 * Shows the whole console at a path below /admin, such as "h/old-town/teams". It responds to the requests of the
 * frame around every page, unless the test has set their responses before. The page's own requests are left to the test.
 */
export async function openConsole(path: string, { staff = ADMIN, hunt }: Options = {}) {
  server.fallBack('GET /v1/whoami', staff);
  if (hunt) serveHunt(hunt);
  server.fallBack('GET /v1/hunts/{hunt}', json(oldTown(), 200, { ETag: `"${oldTown().version}"` }));
  server.fallBack('GET /v1/hunts/{hunt}/events', server.eventStream);
  server.fallBack('GET /v1/hunts/{hunt}/inbox', { inbox: [], open: 0 });
  server.allow('GET /v1/hunts/{hunt}/budget', 'GET /v1/hunts/{hunt}/retention', 'GET /v1/hunts/{hunt}/time');

  // The tests of a file share these modules.
  session.set({ state: 'loading' });
  offeredLink.set(undefined);
  fallback.token = undefined;
  reachable.set(undefined);
  clearToasts();

  history.replaceState(null, '', `/admin/${path}`);
  guardPresses();
  guardUnsaved();
  startRouter('/admin');
  if (!sessionStarted) startSession();
  sessionStarted = true;
  dispatchEvent(new Event('hashchange')); // the session and the invitation are read again

  return render(<App />);
}

/** Opens a menu, and chooses an item. */
export async function choose(menu: string, item: string): Promise<void> {
  await press(menu);
  await user.click(screen.getByRole('menuitem', { name: item }));
}

/** Returns the response to a change that has left the hunt as given. */
export function changed(hunt = oldTown(), counts: Partial<Schemas['HuntChanged']> = {}): Schemas['HuntChanged'] {
  return { hunt, added_teams: 0, late_play: { counted: 0, rejected: 0 }, ...counts };
}
