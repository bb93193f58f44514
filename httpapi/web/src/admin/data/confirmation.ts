/** The server rejects a change that would alter recorded results, until the request is repeated with confirm=true. */

import { asApiError } from '../../data/api';
import type { Schemas } from '../../data/model';
import { Cell } from '../../data/observable';

export type ResultsChange = Schemas['ResultsChange'];

/** Ends an action that the user has not confirmed. It is no failure, and has no message. */
export class Canceled extends Error {}

export interface Confirmation {
  id: number;
  change: ResultsChange;
  /** A remark on the rows, or the server's warning or reason why the effect is unknown. */
  note?: string;
  decide: (confirmed: boolean) => void;
}

/** The changes that wait for the user's decision. ConfirmResults shows the first. */
export const confirmations = new Cell<Confirmation[]>([]);

let lastId = 0;

/** Shows the effect of a change. It resolves to whether the user confirms it. */
export function confirmResults(change: ResultsChange, note?: string): Promise<boolean> {
  const id = ++lastId;
  return new Promise((resolve) => {
    function decide(confirmed: boolean) {
      confirmations.set(confirmations.get().filter((waiting) => waiting.id !== id));
      resolve(confirmed);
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
    if (!(await confirmResults(results, note))) throw new Canceled();

    target.searchParams.set('confirm', 'true');
    return sendTo(target.href);
  }
}
