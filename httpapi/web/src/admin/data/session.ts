/** The staff session of this browser. The token is in an HttpOnly cookie, so scripts never keep it. */

import { ApiError, asApiError, body } from '../../data/api';
import { useObservable } from '../../data/live';
import type { Schemas } from '../../data/model';
import { Cell } from '../../data/observable';
import { backoff, Task } from '../../data/task';
import { text } from '../../i18n/admin/frame';
import { api, rejections } from './api';
import { errorMessage, UserError } from './errors';
import { refresh } from './query';

export type Staff = Schemas['WhoAmI'];

export interface Session {
  /** expired: the page stays mounted, with its unsaved work, until the user signs in again. */
  state: 'loading' | 'unreachable' | 'anonymous' | 'active' | 'expired';
  /** Present if the state is active or expired. */
  staff?: Staff;
  /** Why a sign-in link was rejected. */
  error?: string;
}

/** With these parameters, a node verifies an admin's token without a quorum. */
const stale = { query: { consistency: 'stale' } } as const;

export const session = new Cell<Session>({ state: 'loading' });

/** Returns the signed-in user. Pages are mounted only while there is one. */
export function useStaff(): Staff {
  return useObservable(session).staff!;
}

/** Returns the token in a sign-in link, or else the trimmed text. */
export function tokenIn(pasted: string): string {
  return /#token=([\w.-]+)/.exec(pasted)?.[1] ?? pasted.trim();
}

export async function signIn(token: string): Promise<void> {
  // The server would store a team's token in the team's cookie, which changes the player app's session.
  if (token.startsWith('cairn_t_')) throw new UserError(text.signIn.teamToken);
  await api.POST('/v1/session', { params: stale, body: { token } }).catch((error: ApiError) => {
    throw error.transient ? error : new UserError(text.signIn.wrongToken);
  });
  const staff = await whoAmI();
  if (!staff) throw new UserError(text.signIn.noCookie);
  session.set({ state: 'active', staff });
  refresh();
}

export async function signOut(): Promise<void> {
  await api.DELETE('/v1/session');
  session.set({ state: 'anonymous' });
}

async function whoAmI(): Promise<Staff | undefined> {
  try {
    return await body(api.GET('/v1/whoami', { headers: { 'Cairn-Timeout': '3s' } }));
  } catch (error) {
    if (asApiError(error).code === 'unauthenticated') return undefined;
    // The Cluster page is needed most when there is no quorum. Only an admin may read what it shows.
    await api.GET('/v1/cluster', { params: stale }).catch(() => Promise.reject(error));
    return { role: 'admin' };
  }
}

let linkToken: string | undefined;
let failures = 0;

const check = new Task(async () => {
  let error = session.get().error;
  try {
    if (linkToken) {
      await signIn(linkToken).catch((cause) => {
        if (cause instanceof ApiError) throw cause;
        error = errorMessage(cause);
      });
      linkToken = undefined;
    }
    const [staff, before] = [await whoAmI(), session.get()];
    failures = 0;
    if (staff) session.set({ state: 'active', staff });
    else session.set({ state: before.staff ? 'expired' : 'anonymous', staff: before.staff, error });
    return undefined;
  } catch {
    if (session.get().state === 'loading') session.set({ state: 'unreachable' });
    return backoff(failures++);
  }
}, new AbortController().signal);

/** Asks the server whether the session is still valid. */
export function checkSession(): void {
  if (session.get().state === 'active') void check.run();
}

/** Takes the token of a sign-in link out of the address and the history entry. */
function readLink() {
  if (!location.hash.startsWith('#token=')) return;
  linkToken = tokenIn(location.hash);
  history.replaceState(null, '', location.pathname + location.search);
}

export function startSession(): void {
  const start = () => {
    readLink();
    void check.run();
  };
  start();
  addEventListener('hashchange', start);
  // Another tab may have signed in or out.
  document.addEventListener('visibilitychange', () => document.hidden || void check.run());
  rejections.subscribe(checkSession);
}
