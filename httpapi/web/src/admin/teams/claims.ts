/** The times at which phones say that guesses were made. A guess that waited for a signal arrives later. */

import { format } from '../../i18n';
import { text } from '../../i18n/admin/teams';
import { api, body } from '../data';
import { attempt, toast } from '../ui';
import { undoAdjustment } from './AdjustDialog';
import { timeOf } from './starts';

/** A shorter delay, in milliseconds, is that of a normal request, or the error of the phone's estimate of the time. */
const MIN_DELAY = 3000;

/** Returns a guess's claimed time if it is noticeably before its arrival. */
export function delayedClaim({ at, claimed_at }: { at: string; claimed_at?: string }): string | undefined {
  return timeOf(at) - timeOf(claimed_at) >= MIN_DELAY ? claimed_at : undefined;
}

export const describeClaim = (claim: string, at: string) =>
  text.claim.made(format.exactTime(claim, timeOf(at)), format.duration(timeOf(at) - timeOf(claim)));

/** Moves a solve to its claimed time. */
export function acceptClaim(hunt: string, team: string, clue: string, at: string): Promise<boolean> {
  return attempt(async (key) => {
    const params = { path: { hunt, team }, header: { 'Idempotency-Key': key } };
    const adjustment = { kind: 'solve', clue, at, reason: text.claim.reason } as const;
    const { id } = await body(api.POST('/v1/hunts/{hunt}/teams/{team}/adjustments', { params, body: adjustment }));
    toast(text.claim.done(format.exactTime(at)), { undo: (undoKey) => undoAdjustment(hunt, team, id, undoKey) });
  });
}
