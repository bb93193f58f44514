/** The server rejects a change that would alter recorded results, until it is repeated with confirm=true. */

import { asApiError } from '../../data/api';
import type { Schemas } from '../../data/model';
import { Cell } from '../../data/observable';

export type ResultsChange = Schemas['ResultsChange'];

/** Ends an action that the user has not confirmed. It is no failure, and has no message. */
export class Canceled extends Error {}

/** Ends the correction of a key that may be saved, although not all guesses have been judged again. */
export class IncompleteCorrection extends Error {}

/** `revoke` is an answer only to a change with a `rejudge`, and says that the key was wrong. */
export type Decision = 'cancel' | 'confirm' | 'revoke';

export interface Confirmation {
  id: number;
  change: ResultsChange;
  /** A remark on the rows, or the server's warning or reason why the effect is unknown. */
  note?: string;
  decide: (decision: Decision) => void;
}

/** The changes that wait for the user's decision. ConfirmResults shows the first. */
export const confirmations = new Cell<Confirmation[]>([]);

let lastId = 0;

function askAbout(change: ResultsChange, note?: string): Promise<Decision> {
  const id = ++lastId;
  return new Promise((resolve) => {
    function decide(decision: Decision) {
      confirmations.set(confirmations.get().filter((waiting) => waiting.id !== id));
      resolve(decision);
    }
    confirmations.set([...confirmations.get(), { id, change, note, decide }]);
  });
}

/**
 * Sends a request to a URL, and again if it needs a confirmation that the user gives. Otherwise it rejects with
 * Canceled. A caller that sets `confirm` in the URL decides by itself: with confirm=false, it gets the server's error.
 */
export async function withConfirmation(url: string, sendTo: (url: string) => Promise<Response>): Promise<Response> {
  try {
    return await sendTo(url);
  } catch (cause) {
    const { results, detail, localized_detail = detail } = asApiError(cause).problem;
    const target = new URL(url);
    if (!results || target.searchParams.has('confirm')) throw cause;
    const note = results.unknown || results.warning ? localized_detail : undefined;
    const decision = await askAbout(results, note);
    if (decision === 'cancel') throw new Canceled();

    target.searchParams.set('confirm', 'true');
    if (decision === 'confirm') return sendTo(target.href);
    target.searchParams.set('revoke', 'true');
    return completeCorrection(() => sendTo(target.href));
  }
}

const CORRECTION_ATTEMPTS = 3;

/** Repeats a request with revoke=true while its outcome is unknown, because only a repetition completes it. */
async function completeCorrection(send: () => Promise<Response>): Promise<Response> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await send();
    } catch (cause) {
      const { status } = asApiError(cause).problem;
      const wasRejected = status >= 400 && status < 500;
      if (wasRejected && attempt === 1) throw cause;
      if (wasRejected || attempt === CORRECTION_ATTEMPTS) throw new IncompleteCorrection();
    }
  }
}
