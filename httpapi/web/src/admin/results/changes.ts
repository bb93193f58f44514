/** The rows of a preview of changed places. */

import type { Schemas } from '../../data/model';

export type Change = Schemas['PlaceChange'];
export type Ranking = 'rank' | 'division_rank';

/** The results rank a team that has not scored too, but the leaderboard does not list it. */
export function shownRank(place: Schemas['Place'], by: Ranking): number | undefined {
  return place.solves > 0 || place.score !== 0 ? place[by] : undefined;
}

export function changesRank({ before, after }: Change, by: Ranking): boolean {
  return shownRank(before, by) !== shownRank(after, by) || before.status !== after.status;
}

export const changesScore = ({ before, after }: Change) => before.score !== after.score;

/** Returns the changes that a row would show. That of the given team comes first. */
export function visibleChanges(changes: Change[], first?: string): Change[] {
  const isVisible = (change: Change) =>
    changesRank(change, 'rank') ||
    changesRank(change, 'division_rank') ||
    changesScore(change) ||
    change.before.division !== change.after.division;
  return changes.filter(isVisible).sort((a, b) => Number(b.team === first) - Number(a.team === first));
}
