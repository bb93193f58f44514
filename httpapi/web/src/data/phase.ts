import type { Hunt } from './model';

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
