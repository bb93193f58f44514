/** What a team needs for a place, and why it has none. */

import { parseDuration } from '../data/time';
import { format, t } from '../i18n';
import type { Hunt, Team } from './data';

/** Says what a team that is still playing must do for a place, or why it has none. It is empty if there is nothing. */
export function placeRules(hunt: Hunt, team: Team): string {
  if (team.place_status) return t.place.reasons[team.place_status];
  if (team.finished_at) return '';
  const max = hunt.clock?.late_penalty?.max;
  const rules = [
    hunt.place_requires && t.place.needsFinish,
    max && t.place.maxLate({ time: format.duration(parseDuration(max)) }),
  ];
  return rules.filter(Boolean).join(' ');
}

/**
 * Returns why a team whose play has ended has no place. The server waits for the end of the hunt to report a missing
 * finish, but a team whose own time is over must not be promised a place until then.
 */
export function finalStatus(hunt: Hunt, team: Team): Team['place_status'] {
  const missedFinish = hunt.place_requires && team.kind !== 'test' && team.clock?.state === 'over' && !team.finished_at;
  return team.place_status ?? (missedFinish ? 'not_finished' : undefined);
}
