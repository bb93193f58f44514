/** The times by which a team is ranked, as the player app and the big screen show them. */

import type { Hunt, Row } from '../data/model';
import { parseDuration } from '../data/time';
import { format, t } from '../i18n';

type Criterion = keyof typeof t.results.times;
type Times = Pick<
  Row,
  'elapsed' | 'finished_at' | 'time_to_last_score' | 'time_to_last_solve' | 'solve_time' | 'release_time' | 'penalty'
>;

/**
 * Returns the times of a team that the ranking compares, in its order, and then its time to the finish. Equal times are
 * listed once, as the time to the finish if that is one of them. A photo hunt is no race, so it shows no times.
 */
export function timesOf({ ranking, occasion }: Pick<Hunt, 'ranking' | 'occasion'>, row: Times): [Criterion, string][] {
  if (occasion === 'photos') return [];

  const show = (duration?: string) => duration && format.elapsed(parseDuration(duration));
  const times: Record<Criterion, string | undefined> = {
    elapsed: show(row.elapsed),
    finish: row.finished_at && format.exactTime(Date.parse(row.finished_at) + parseDuration(row.penalty)),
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
