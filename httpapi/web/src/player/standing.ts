/** A team's place, its times and its division, in words. */

import type { Hunt, Row, Team } from '../data';
import { format, t } from '../i18n';
import { parseDuration } from '../i18n/format';

type Criterion = keyof typeof t.results.times;
type Times = Pick<
  Row,
  'elapsed' | 'finished_at' | 'time_to_last_score' | 'time_to_last_solve' | 'solve_time' | 'release_time'
>;

/**
 * Returns the times of a team that the ranking compares, in its order, and then its time to the finish. Equal times are
 * listed once, as the time to the finish if that is one of them.
 */
export function timesOf({ ranking }: Pick<Hunt, 'ranking'>, row: Times): [Criterion, string][] {
  const show = (duration?: string) => duration && format.elapsed(parseDuration(duration));
  const times: Record<Criterion, string | undefined> = {
    elapsed: show(row.elapsed),
    finish: row.finished_at && format.exactTime(row.finished_at),
    last_score: show(row.time_to_last_score),
    last_solve: show(row.time_to_last_solve),
    solve_time: show(row.solve_time),
    release_time: show(row.release_time),
  };
  const listed: [Criterion, string][] = [];
  for (const criterion of [...ranking, 'elapsed'] as Criterion[]) {
    const time = times[criterion];
    if (!time || listed.some(([, other]) => other === time)) continue;
    listed.push([time === times.elapsed ? 'elapsed' : criterion, time]);
  }
  return listed;
}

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

/** Returns a division that the hunt declares. */
export function divisionOf(hunt: Hunt, id?: string) {
  return hunt.divisions?.find((division) => division.id === id);
}

export function divisionTitle(hunt: Hunt, id: string): string {
  return divisionOf(hunt, id)?.title ?? id;
}
