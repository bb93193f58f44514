/** The rows of the results, and the reason for their order. */

import type { Hunt, Row, Team } from '../../data/model';
import { hasScored } from '../../data/standing';
import { parseDuration } from '../../data/time';
import { format } from '../../i18n';
import { results } from '../../i18n/console';

const t = results.why;

export type Status = keyof typeof results.statuses;

/** A team in the results. It has either a rank or a status. */
export type Result = Omit<Row, 'status'> & { status?: Status };

/**
 * Returns the results, from a leaderboard that includes the teams without a solve. Those have no place on the
 * leaderboard that players see, so they follow the others and count for no rank. A team that has only lost points
 * follows them.
 */
export function resultsOf(rows: Row[]): Result[] {
  const idle = rows.filter((row) => !hasScored(row));
  const idleAbove = (rank: number) => idle.filter((row) => row.rank !== undefined && row.rank < rank).length;
  return [
    ...rows.filter(hasScored).map((row) => ({ ...row, rank: row.rank && row.rank - idleAbove(row.rank) })),
    ...idle.map((row): Result => ({ ...row, rank: undefined, status: row.status ?? 'no_solves' })),
  ];
}

/** Returns the results of the teams that are on no leaderboard. */
export function unlistedOf(teams: Team[]): Result[] {
  return teams.flatMap(({ id, name, kind, status, division, categories, score, solves }) => {
    const reason = status !== 'active' ? (status as Status) : kind === 'test' ? 'test' : undefined;
    return reason ? { team: id, name, division, categories, score, solves, status: reason } : [];
  });
}

export type Rules = Pick<Hunt, 'ranking' | 'starts_at' | 'time_precision'>;

export type TimeCriterion = keyof typeof results.times;

export const timeCriteria = ({ ranking }: Rules) => ranking.filter((by): by is TimeCriterion => by in results.times);

/** Returns what a criterion compares, in milliseconds with their fraction, or undefined if the team has no such time. */
function timeBy(by: TimeCriterion, row: Result, rules: Rules): number | undefined {
  if (by !== 'finish') {
    const { elapsed, time_to_last_score: last_score, time_to_last_solve: last_solve, solve_time, release_time } = row;
    const text = row.solves > 0 ? { elapsed, last_score, last_solve, solve_time, release_time }[by] : undefined;
    return text === undefined ? undefined : parseDuration(text);
  }
  if (!row.finished_at) return undefined;
  const at = Date.parse(row.finished_at) + Number(`0.${/\.\d{3}(\d+)/.exec(row.finished_at)?.[1] ?? 0}`);
  const start = Date.parse(rules.starts_at ?? '') || 0;
  const unit = parseDuration(rules.time_precision);
  return (unit ? start + Math.floor((at - start) / unit) * unit : at) + parseDuration(row.penalty);
}

const show = (by: TimeCriterion, ms: number) => (by === 'finish' ? format.exactTime(ms) : format.elapsed(ms));

/** Returns a team's time by a criterion as text, if it has one. */
export function showTime(by: TimeCriterion, row: Result, rules: Rules): string | undefined {
  const ms = timeBy(by, row, rules);
  return ms === undefined ? undefined : show(by, ms);
}

/** Returns a clause on what puts one team above another by a criterion, or undefined if they are equal in it. */
function advantage(by: string, upper: Result, lower: Result, rules: Rules): string | undefined {
  if (by === 'points')
    return upper.score === lower.score ? undefined : t.points({ own: upper.score, other: lower.score });
  if (by === 'solves')
    return upper.solves === lower.solves ? undefined : t.solves({ own: upper.solves, other: lower.solves });
  const time = by as TimeCriterion;
  const own = timeBy(time, upper, rules);
  const other = timeBy(time, lower, rules);
  if (own === other) return undefined;
  if (other === undefined) return t.lacks[time]({ next: lower.name });
  // The API omits a time of zero.
  const shown = show(time, own ?? 0);
  const gap = Math.ceil((other - (own ?? 0)) * 1000 - 0.5) / 1e6;
  const faster = t.faster[time]({
    times: shown === show(time, other) ? t.by({ seconds: gap }) : t.against({ own: shown, other: show(time, other) }),
  });

  // The clause on solve_time names the penalties itself.
  const hasPenalties = (upper.penalty || lower.penalty) && time !== 'solve_time';
  return hasPenalties ? t.withPenalties({ advantage: faster }) : faster;
}

/** Returns one sentence on why a ranked team is above the next in the results, or tied. */
export function explain(all: Result[], index: number, rules: Rules): string {
  const row = all[index]!;
  const next = all[index + 1];
  const equalIn = (criteria: string[]) => format.list(criteria.map((by) => t.criteria[by as TimeCriterion]));
  const tied = [next, all[index - 1]].find((other) => other?.rank === row.rank);
  if (tied) return t.tied({ team: row.name, other: tied.name, equal: equalIn(rules.ranking) });
  if (!next) return t.last({ team: row.name });
  if (next.status) return t.unplaced({ team: row.name, next: next.name, reason: results.statuses[next.status].reason });
  for (const [i, by] of rules.ranking.entries()) {
    const clause = advantage(by, row, next, rules);
    if (clause)
      return t.above({
        team: row.name,
        next: next.name,
        hasEqual: !!equalIn(rules.ranking.slice(0, i)),
        equal: equalIn(rules.ranking.slice(0, i)),
        advantage: clause,
      });
  }
  return t.above({ team: row.name, next: next.name, hasEqual: false, equal: '', advantage: t.narrowly });
}
