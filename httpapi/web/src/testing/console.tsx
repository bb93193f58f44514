/** Opens the console in a component test. */

import { session, startSession, type Staff } from '../admin/data/session';
import { App } from '../admin/frame/App';
import { reachable } from '../data/api';
import type { Hunt } from '../data/model';
import { startRouter } from '../ui/router';
import { clearToasts } from '../ui/Toasts';
import { render } from './page';
import { example, json, server } from './server';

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
  reachable.set(undefined);
  clearToasts();

  history.replaceState(null, '', `/admin/${path}`);
  startRouter('/admin');
  if (!sessionStarted) startSession();
  sessionStarted = true;
  dispatchEvent(new Event('hashchange')); // the session and the invitation are read again

  return render(<App />);
}
