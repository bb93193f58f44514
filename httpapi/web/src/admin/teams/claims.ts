/** The times at which phones say that guesses were made. A guess that waited for a signal arrives later. */

import type { Team, TeamEvent } from '../../data/model';
import { format } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { api, body } from '../data';
import { attempt, toast } from '../ui';
import { undoAdjustment } from './AdjustDialog';
import { readEvents } from './shared';
import { timeOf } from './starts';

/** A shorter delay, in milliseconds, is that of a normal request, or the error of the phone's estimate of the time. */
const MIN_DELAY = 3000;

export type Times = Pick<TeamEvent, 'at' | 'claimed_at' | 'played_at'>;

/** Returns a guess's claimed time if it is noticeably before its arrival, and does not count already. */
export function delayedClaim({ at, claimed_at, played_at }: Times): string | undefined {
  return !played_at && timeOf(at) - timeOf(claimed_at) >= MIN_DELAY ? claimed_at : undefined;
}

export const describeClaim = (claim: string, at: string) =>
  text.claim.made({ time: format.exactTime(claim, timeOf(at)), delay: format.duration(timeOf(at) - timeOf(claim)) });

/** Reports whether a guess solved its clue, and still counts at the time of its arrival. */
export const isSolve = (team: Team, event: TeamEvent) =>
  timeOf(team.clues?.find(({ id }) => id === event.clue)?.solved_at) === timeOf(event.at);

/** Returns a team's solves that arrived late, as the claimed time of each clue. */
async function readClaims(hunt: string, id: string): Promise<Map<string, string>> {
  const [team, events] = await Promise.all([
    body(api.GET('/v1/hunts/{hunt}/teams/{team}', { params: { path: { hunt, team: id } } })),
    readEvents(hunt, id),
  ]);
  const claims = new Map<string, string>();
  for (const event of events) {
    const claim = delayedClaim(event);
    if (claim && isSolve(team, event)) claims.set(event.clue!, claim);
  }
  return claims;
}

/**
 * Moves all of a team's solves that arrived late to their claimed times. Guesses wait for a signal together, and any
 * one that stayed at its arrival would still be the team's last solve.
 */
export function acceptClaims(hunt: string, team: string): Promise<boolean> {
  return attempt(async () => {
    const claims = await readClaims(hunt, team);
    const adjustments: string[] = [];
    // One that is rejected shows its error, and does not keep the others from moving.
    for (const [clue, at] of claims) {
      await attempt(async (key) => {
        const params = { path: { hunt, team }, header: { 'Idempotency-Key': key } };
        const adjustment = { kind: 'solve', clue, at, reason: text.claim.reason } as const;
        const { id } = await body(api.POST('/v1/hunts/{hunt}/teams/{team}/adjustments', { params, body: adjustment }));
        adjustments.unshift(id);
      });
    }
    async function undo(key: string) {
      for (const id of adjustments) await undoAdjustment(hunt, team, id, `${key}-${id}`);
    }
    if (claims.size === 0) toast(text.claim.none);
    else if (adjustments.length > 0) toast(text.claim.done({ n: adjustments.length }), { undo });
  });
}
