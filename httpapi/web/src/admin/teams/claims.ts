/** The times at which phones say that guesses were made. A guess that waited for a signal arrives later. */

import type { Team, TeamEvent } from '../../data/model';
import { format } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { api, body } from '../data';
import { decideLatePlay } from '../results/LatePlay';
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

/** Returns the positions of the guesses whose solves count later than they claim. */
async function readDelayedSolves(hunt: string, id: string): Promise<number[]> {
  const [team, events] = await Promise.all([
    body(api.GET('/v1/hunts/{hunt}/teams/{team}', { params: { path: { hunt, team: id } } })),
    readEvents(hunt, id),
  ]);
  return events.filter((event) => delayedClaim(event) && isSolve(team, event)).map(({ seq }) => seq);
}

/**
 * Moves all of a team's delayed solves to their claimed times. Guesses wait for a signal together, and any one that
 * stayed at its arrival would still be the team's last solve.
 */
export function acceptClaims(hunt: string, team: string): Promise<boolean> {
  return attempt(async () => {
    const guesses = await readDelayedSolves(hunt, team);
    const { adjustments = [] } = guesses.length > 0 ? await decideLatePlay(hunt, team, 'accept', guesses) : {};
    async function undo(key: string) {
      for (const id of adjustments.toReversed()) await undoAdjustment(hunt, team, id, `${key}-${id}`);
    }
    if (adjustments.length === 0) toast(text.claim.none);
    else toast(text.claim.done({ n: adjustments.length }), { undo });
  });
}
