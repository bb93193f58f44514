/** The order in which teams were added. The API does not return a team's line in a list, so this browser keeps it. */

import type { Team } from '../../data/model';
import { prefix } from '../../data/page';
import { stored } from '../../data/stored';
import { timeOf } from './starts';

/** A plan takes one request for each team, so it is for hunts up to this size. */
export const MAX_PLANNED_TEAMS = 2000;

const pastedIds = (hunt: string) => stored<string[]>(`pasted teams ${prefix} ${hunt}`, []);

/** Puts the ids of a pasted list after those of earlier lists. An id that is pasted again moves. */
export function rememberPasted(hunt: string, ids: string[]): void {
  const pasted = new Set(ids);
  const earlier = pastedIds(hunt).get();
  const all = [...earlier.filter((id) => !pasted.has(id)), ...ids];
  pastedIds(hunt).set(all.slice(-MAX_PLANNED_TEAMS));
}

/** Returns a comparison that has the pasted teams in their order, and then the others as they registered. */
export function asAdded(hunt: string): (a: Team, b: Team) => number {
  const ids = pastedIds(hunt).get();
  const lines = new Map(ids.map((id, line) => [id, line]));
  const lineOf = ({ id }: Team) => lines.get(id) ?? MAX_PLANNED_TEAMS;
  return (a, b) => lineOf(a) - lineOf(b) || timeOf(a.created_at) - timeOf(b.created_at);
}
