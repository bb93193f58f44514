/** The staff session of this browser. A token is exchanged for an HttpOnly cookie, and never stored. */

import { ApiError, asApiError, body, newKey } from '../../data/api';
import { ensureSessionKey, fallback } from '../../data/credentials';
import type { Schemas } from '../../data/model';
import { Cell } from '../../data/observable';
import { backoff, Task } from '../../data/task';
import { frame as text } from '../../i18n/console';
import { api, apiUrl, rejections } from './api';
import { errorMessage, UserError } from './errors';
import { refresh } from './query';

export type Staff = Schemas['WhoAmI'];

export interface Session {
  /** expired: the page stays mounted, with its unsaved work, until the user signs in again. */
  state: 'loading' | 'unreachable' | 'anonymous' | 'active' | 'expired';
  /** Present if the state is active or expired. */
  staff?: Staff;
  /** Why a sign-in link or the session was rejected. */
  error?: string;
}

/** With these parameters, a node verifies an admin's token without a quorum. */
const stale = { query: { consistency: 'stale' } } as const;

/** How often a token that is held in memory is offered for a session, in milliseconds. */
const EXCHANGE_INTERVAL = 5000;

/** Begins the secret with which a server that was started without flags signs its owner in. */
const SINGLE_USE_PREFIX = 'cairn_l_';

export const session = new Cell<Session>({ state: 'loading' });

/** A sign-in link that would replace the session, until the user has decided. */
export const offeredLink = new Cell<{ token: string; staff: Staff } | undefined>(undefined);

/** Returns the URL of a download or a page to print. Its proof tells the server that the console made the link. */
export function downloadUrl(path: string, query: Parameters<typeof apiUrl>[1] = {}): string {
  return apiUrl(path, { ...query, proof: session.get().staff?.proof });
}

/** Returns the token in a sign-in link, or else the trimmed text. */
export function tokenIn(pasted: string): string {
  return /#token=([\w.-]+)/.exec(pasted)?.[1] ?? pasted.trim();
}

/** Exchanges a token for a session. Without a quorum none can be stored, so an admin's token is used until then. */
async function exchange(token: string): Promise<void> {
  ensureSessionKey(newKey());
  try {
    await api.POST('/v1/session', { headers: { 'Cairn-Timeout': '7s' }, body: { token } });
    fallback.token = undefined;
  } catch (error) {
    if (!asApiError(error).transient) {
      fallback.token = undefined;
      throw error;
    }
    const headers = { Authorization: `Bearer ${token}` };
    await api.GET('/v1/cluster', { params: stale, headers }).catch(() => Promise.reject(error));
    fallback.token = token;
  }
}

export async function signIn(token: string): Promise<void> {
  // The server would store a team's token in the team's cookie, which changes the player app's session.
  if (token.startsWith('cairn_t_')) throw new UserError(text.signIn.teamToken);
  if (token.startsWith('cairn_d_')) throw new UserError(text.signIn.displayToken);
  await exchange(token).catch((error: ApiError) => {
    throw error.transient ? error : new UserError(text.signIn.wrongToken);
  });
  const staff = await whoAmI();
  if (!staff) throw new UserError(text.signIn.noCookie);
  session.set({ state: 'active', staff });
  refresh();
  if (fallback.token) checkSession();
}

export async function signOut(): Promise<void> {
  fallback.token = undefined;
  await api.DELETE('/v1/session');
  session.set({ state: 'anonymous' });
}

/** Whether the last check found a session whose key this browser has lost. */
let keyLost = false;

async function whoAmI(): Promise<Staff | undefined> {
  keyLost = false;
  try {
    return await body(api.GET('/v1/whoami', { headers: { 'Cairn-Timeout': '3s' } }));
  } catch (error) {
    const { code, reason } = asApiError(error).problem;
    keyLost = reason === 'session_key';
    if (code === 'unauthenticated') return undefined;
    // The Cluster page is needed most when there is no quorum. Only an admin may read what it shows.
    await api.GET('/v1/cluster', { params: stale }).catch(() => Promise.reject(error));
    return { role: 'admin' };
  }
}

/** Signs in with a link's token. Anyone can send a link, so it replaces another token's session only on request. */
async function followLink(token: string): Promise<void> {
  // Only the server's owner has a single-use secret. It is in the browser's history now, so it is spent in any case.
  if (token.startsWith(SINGLE_USE_PREFIX)) return signIn(token);

  const current = await whoAmI();
  if (!current) return signIn(token);
  session.set({ state: 'active', staff: current });
  try {
    const staff = await body(api.GET('/v1/whoami', { headers: { Authorization: `Bearer ${token}` } }));
    if (staff.token_id !== current.token_id) offeredLink.set({ token, staff });
  } catch (error) {
    if (asApiError(error).transient) throw error;
  }
}

let linkToken: string | undefined;
let failures = 0;

const check = new Task(async () => {
  let error = session.get().error;
  try {
    if (fallback.token) await exchange(fallback.token).catch(() => {}); // whoAmI finds out what failed
    if (linkToken) {
      await followLink(linkToken).catch((cause) => {
        if (cause instanceof ApiError) throw cause;
        error = errorMessage(cause);
      });
      linkToken = undefined;
    }
    const [staff, before] = [await whoAmI(), session.get()];
    failures = 0;
    if (keyLost) error ??= text.signIn.keyLost;
    if (staff) session.set({ state: 'active', staff });
    else session.set({ state: before.staff ? 'expired' : 'anonymous', staff: before.staff, error });
    return fallback.token ? EXCHANGE_INTERVAL : undefined;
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
  // A browser that has lost its key then sends a wrong one, and learns that its session is of no use.
  ensureSessionKey(newKey());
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
