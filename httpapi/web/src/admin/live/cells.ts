/** What the grid shows for a team and a clue. */

import type { Hunt, Schemas } from '../../data/model';
import { parseDuration } from '../../data/time';

export type TeamProgress = Schemas['TeamProgress'];
export type ClueProgress = Schemas['ClueProgress'];

/** slow: open for at least the threshold. stuck: for twice as long, or without attempts left. */
export type Heat = 'fresh' | 'slow' | 'stuck';

/** An open clue has its heat, or is untouched. A spent one is a quiz question that the team got wrong. */
export type CellState = Exclude<ClueProgress['state'], 'open'> | Heat | 'untouched' | 'locked' | 'spent';

/** A team with more open clues than this is assumed to work only on those that it has tried. */
const MAX_FOCUS = 3;

export function heatOf(duration: string | undefined, threshold: number): Heat {
  const ms = parseDuration(duration);
  return ms >= 2 * threshold ? 'stuck' : ms >= threshold ? 'slow' : 'fresh';
}

/** An attempt that a rejudge has accepted stays used, but is no wrong guess. */
export const wrongGuesses = ({ attempts = 0, excused = 0 }: ClueProgress) => attempts - excused;

export interface Cell {
  state: CellState;
  progress?: ClueProgress;
}

/**
 * Returns a team's cells in the order of the given clues. The threshold is in milliseconds. Without one, time does not
 * matter, and no clue has a heat.
 */
export function cellsOf(
  team: Pick<TeamProgress, 'clues' | 'absent'>,
  clues: { id: string }[],
  threshold: number | undefined,
): Cell[] {
  const unlocked = new Map(team.clues.map((progress) => [progress.clue, progress]));
  const focused = team.clues.filter(({ state, spent }) => state === 'open' && !spent).length <= MAX_FOCUS;
  function stateOf(progress?: ClueProgress): CellState {
    if (!progress) return 'locked';
    if (progress.zero_mark) return 'spent';
    if (progress.state !== 'open') return progress.state;
    if (progress.spent) return 'spent';
    if (!threshold) return 'untouched';
    if (team.absent || !progress.open_for || !(focused || progress.attempts || progress.hints)) return 'untouched';
    return progress.exhausted ? 'stuck' : heatOf(progress.open_for, threshold);
  }
  return clues.map(({ id }) => ({ state: stateOf(unlocked.get(id)), progress: unlocked.get(id) }));
}

/** Returns the word for a team whose clock is over, if an organizer has ended the hunt: it may have had time left. */
export function endedAs({ state, finish_clue }: Hunt): 'notFinished' | 'stopped' | undefined {
  if (state !== 'closed') return undefined;
  return finish_clue ? 'notFinished' : 'stopped';
}

/**
 * Reports whether a team whose clock is over had finished by then. Without a finish clue, a team's clock runs until
 * the end even if it has solved everything, and the server reports it as done only until then.
 */
export function finishedBeforeEnd({ finish_clue }: Pick<Hunt, 'finish_clue'>, solved: number, total: number): boolean {
  return !finish_clue && total > 0 && solved >= total;
}

/** Returns the counts of the teams that take part. One that has nothing left to answer counts as finished. */
export function presentTotals({ totals, test, absent, done }: Schemas['Progress']): Schemas['ProgressTotals'] {
  const present = (state: keyof typeof totals) => totals[state] - test[state] - absent[state];
  return {
    ...totals,
    teams: totals.teams - test.teams,
    waiting: present('waiting'),
    playing: present('playing') - done,
    late: present('late'),
    finished: present('finished') + done,
    over: present('over'),
  };
}

/** By its clock, a team that has never come is stuck longest, and so is a test team. Neither needs help. */
export function presentFirst(teams: TeamProgress[]): TeamProgress[] {
  const isAway = ({ absent, kind }: TeamProgress) => Number(absent || kind === 'test');
  return [...teams].sort((a, b) => isAway(a) - isAway(b));
}

type Report = Schemas['Progress'];

/** Returns a report in which a team has made at least so many attempts at a clue. */
export function withAttempt(report: Report, { team, clue, attempts = 0 }: Partial<Schemas['ProgressEvent']>): Report {
  const raise = (cell: ClueProgress) =>
    cell.clue === clue && attempts > (cell.attempts ?? 0) ? { ...cell, attempts } : cell;
  const progress = report.progress.map((row) => (row.team === team ? { ...row, clues: row.clues.map(raise) } : row));
  return { ...report, progress };
}

/** Returns a report with its durations at a later time, in milliseconds. They stand still during a pause. */
export function advanced(report: Report, now: number): Report {
  const passed = now - Date.parse(report.at);
  if (passed < 1000) return report;

  const later = (duration?: string) => duration && `${Math.floor((parseDuration(duration) + passed) / 1000)}s`;
  const advance = (row: TeamProgress) => ({
    ...row,
    stuck: later(row.stuck),
    clues: row.clues.map((cell) => ({ ...cell, open_for: later(cell.open_for) })),
  });
  return { ...report, progress: report.progress.map((row) => (row.clock.state === 'paused' ? row : advance(row))) };
}
