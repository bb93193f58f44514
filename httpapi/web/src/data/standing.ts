/** What all pages show of a team's row on a leaderboard. */

import type { Hunt, Row } from './model';

/**
 * Reports whether a team's rank means anything: the team has a solve, or a score above 0. The teams that have done
 * nothing share a rank, which may be first place. A team that has only lost points must not have a place that they lack.
 */
export function hasScored({ score, solves }: Pick<Row, 'score' | 'solves'>): boolean {
  return solves > 0 || score > 0;
}

/** Returns a team's solves without the answers that got 0 points, unless those count for the ranking. */
export function shownSolves({ ranking }: Pick<Hunt, 'ranking'>, row: Pick<Row, 'solves' | 'zero_marks'>): number {
  return ranking.includes('solves') ? row.solves : row.solves - (row.zero_marks ?? 0);
}
