/** The invitation in the address. It stays there until it is spent, so that a reload and "Open in browser" work. */

import { body, newKey } from '../../data/api';
import { Cell } from '../../data/observable';
import { api } from './api';

const NONCE_KEY = 'cairn invitation nonce';

const inAddress = () => /^#invitation=([\w.-]+)/.exec(location.hash)?.[1];

export const invitation = new Cell(inAddress());
addEventListener('hashchange', () => invitation.set(inAddress()));

let nonce = newKey();

/** Accepts or describes an invitation. The nonce is stored, so a lost response can be requested again after a reload. */
export function acceptInvitation(secret: string, dryRun: boolean) {
  try {
    nonce = localStorage.getItem(NONCE_KEY) ?? nonce;
    localStorage.setItem(NONCE_KEY, nonce);
  } catch {
    // Only this page can repeat the request.
  }
  return body(api.POST('/v1/invitations:accept', { body: { invitation: secret, nonce, dry_run: dryRun } }));
}

/** Makes an accepted invitation useless in this browser too, so that it cannot undo a sign-out. */
export function forgetNonce(): void {
  nonce = newKey();
  try {
    localStorage.removeItem(NONCE_KEY);
  } catch {
    // It was not stored.
  }
}

export function closeInvitation(): void {
  history.replaceState(null, '', location.pathname + location.search);
  invitation.set(undefined);
}
