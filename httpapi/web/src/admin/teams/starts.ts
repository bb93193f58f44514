/** The arithmetic of teams' own starts. Times and durations are in milliseconds, and an absent time is NaN. */

import type { Hunt, Team } from '../../data/model';

export const MINUTE = 60_000;

export const timeOf = (text?: string) => Date.parse(text ?? '');
export const timestamp = (at: number) => new Date(at).toISOString();
export const nextMultiple = (at: number, unit: number) => Math.ceil(at / unit) * unit;

export interface StartPlan {
  first: number;
  /** How many teams start together. */
  size: number;
  interval: number;
}

/** Returns the groups of teams that start together, in order. */
export function planStarts<T>(teams: T[], { first, size, interval }: StartPlan): { at: number; teams: T[] }[] {
  return Array.from({ length: Math.ceil(teams.length / size) }, (_, i) => ({
    at: first + i * interval,
    teams: teams.slice(i * size, (i + 1) * size),
  }));
}

/** Reports whether a plan may set a team's start. A team whose clock has run keeps its own. */
export function canBePlanned(team: Team, hunt: Pick<Hunt, 'state' | 'starts_at'>, now: number): boolean {
  const underWay = hunt.state !== 'draft' && !(timeOf(hunt.starts_at) > now) && timeOf(team.starts_at) <= now;
  return team.kind !== 'test' && team.status !== 'disqualified' && team.solves === 0 && !underWay;
}

export type StartProblem = 'early' | 'late' | 'past';

/** Returns why a start is probably a mistake. */
export function startProblem(
  at: number,
  hunt: Pick<Hunt, 'starts_at' | 'ends_at'>,
  now: number,
): StartProblem | undefined {
  if (at < timeOf(hunt.starts_at)) return 'early';
  if (at >= timeOf(hunt.ends_at)) return 'late';
  return at < now - MINUTE ? 'past' : undefined;
}

/** A change of the hunt's start. */
export interface Move {
  from: number;
  to: number;
  /** Teams could not play until now, so no start should lie in the past. */
  opensAt?: number;
}

/** Returns by how much the teams' starts should follow the hunt's, in whole minutes so that round times stay round. */
export function shiftFor({ from, to, opensAt = -Infinity }: Move, first: number): number {
  if (isNaN(to)) return 0;
  const by = isNaN(from) ? Math.max(0, to - first) : to - from;
  return nextMultiple(first + by < opensAt ? to - first : by, MINUTE) || 0;
}
