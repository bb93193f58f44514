import type { Hunt, Team } from './model';
import { parseDuration } from './time';

export type Phase = 'draft' | 'upcoming' | 'running' | 'paused' | 'over';

/** Returns where a hunt is in its schedule at a time. An open hunt may be before its start or after its end. */
export function phaseOf({ state, starts_at, ends_at }: Hunt, now: number): Phase {
  if (state === 'draft') return 'draft';
  if (state === 'closed' || (ends_at && now >= Date.parse(ends_at))) return 'over';
  if (state === 'paused') return 'paused';
  return starts_at && now < Date.parse(starts_at) ? 'upcoming' : 'running';
}

/**
 * Reports whether the results are held: play is over, and the leaderboard is still frozen. Its ranks would then look
 * final, although they ignore missing finishes and change as photos are judged. The hunt and the leaderboard are read
 * separately, so either may be the last to learn of the reveal.
 */
export function resultsHeld(hunt: Hunt, board: { frozen?: boolean } | undefined, now: number): boolean {
  return !!(hunt.frozen || board?.frozen) && phaseOf(hunt, now) === 'over';
}

/**
 * Returns the milliseconds until a team's deadline, if it has one, and whether a pause has stopped that time. A pause
 * stops the team's own limit, but does not move the hunt's end, so the time runs on if that end is the nearer.
 */
export function timeLeft(
  hunt: Hunt,
  clock: Team['clock'],
  now: number,
): { left: number; stopped: boolean } | undefined {
  if (!clock?.deadline) return undefined;
  const deadline = Date.parse(clock.deadline);
  if (clock.state !== 'paused') return { left: deadline - now, stopped: false };

  // A deadline after the hunt's end is that of unranked play, to which the end does not apply.
  const end = Date.parse(hunt.ends_at ?? '');
  const remaining = parseDuration(clock.remaining);
  const endIsNearer = deadline === end || (deadline < end && end - now < remaining);
  return endIsNearer ? { left: Math.max(end - now, 0), stopped: false } : { left: remaining, stopped: true };
}
