import type { Hunt } from './model';

export type Phase = 'draft' | 'upcoming' | 'running' | 'paused' | 'over';

/** Returns where a hunt is in its schedule at a time. An open hunt may be before its start or after its end. */
export function phaseOf({ state, starts_at, ends_at }: Hunt, now: number): Phase {
  if (state === 'draft') return 'draft';
  if (state === 'closed' || (ends_at && now >= Date.parse(ends_at))) return 'over';
  if (state === 'paused') return 'paused';
  return starts_at && now < Date.parse(starts_at) ? 'upcoming' : 'running';
}
