/** A rejudge, which takes one request for each batch of teams. */

import type { Schemas } from '../../data/model';

export type Change = Schemas['RejudgeChange'];
export type Effect = 'gain' | 'loss' | 'moved' | 'parts';

/** The most changes that are kept for display. All are counted. */
export const MAX_CHANGES = 200;

/** The sum of the steps so far. */
export interface Outcome {
  changes: Change[];
  counts: Record<Effect, number>;
  total: number;
  /** The gains that are not made, because a right guess has no position. */
  withoutPosition: { changes: Change[]; total: number };
  progress?: Schemas['RejudgeProgress'];
  results?: Schemas['ResultsChange'];
  done: boolean;
  token?: string;
}

export const notStarted: Outcome = {
  changes: [],
  counts: { gain: 0, loss: 0, moved: 0, parts: 0 },
  total: 0,
  withoutPosition: { changes: [], total: 0 },
  done: false,
};

export function effectOf({ before, after }: Change): Effect {
  if (after === 'solved') return before === 'solved' ? 'moved' : 'gain';
  return before === 'solved' ? 'loss' : 'parts';
}

/** Requests steps until the rejudge is done or the signal is aborted, and reports the sum after each. */
export async function runSteps(
  step: (token?: string) => Promise<Schemas['Rejudge']>,
  report: (outcome: Outcome) => void,
  signal: AbortSignal,
): Promise<Outcome> {
  let outcome = notStarted;
  while (!outcome.done && !signal.aborted) {
    const response = await step(outcome.token);
    const { changes, without_position: missed = [], progress, done, results, next_page_token: token } = response;
    const counts = { ...outcome.counts };
    for (const change of changes) counts[effectOf(change)]++;
    const kept = outcome.changes.concat(changes).slice(0, MAX_CHANGES);
    outcome = {
      changes: kept,
      counts,
      total: outcome.total + changes.length,
      withoutPosition: {
        changes: outcome.withoutPosition.changes.concat(missed).slice(0, MAX_CHANGES),
        total: outcome.withoutPosition.total + missed.length,
      },
      progress,
      done,
      token,
      results: outcome.results ?? results,
    };
    if (!signal.aborted) report(outcome);
  }
  return outcome;
}

/** The changes that only a rejudge with `revoke` makes, at answers that were accepted and would not be now. */
export type Doubtful = Pick<Outcome, 'changes' | 'total'>;

/** Makes a dry run without `revoke` and another with it, and returns the second with what sets it apart. */
export async function compareRuns(
  dryRun: (revoke: boolean, token?: string) => Promise<Schemas['Rejudge']>,
  reportKeeping: (outcome: Outcome) => void,
  signal: AbortSignal,
): Promise<{ revoking: Outcome; doubtful: Doubtful }> {
  const anyway = new Set<string>();
  const doubtful: Doubtful = { changes: [], total: 0 };
  const step = (revoke: boolean) => async (token?: string) => {
    const response = await dryRun(revoke, token);
    for (const change of response.changes) {
      const outcome = [change.team, change.clue, change.after, change.at].join(' ');
      if (!revoke) anyway.add(outcome);
      else if (!anyway.has(outcome) && ++doubtful.total <= MAX_CHANGES) doubtful.changes.push(change);
    }
    return response;
  };

  await runSteps(step(false), reportKeeping, signal);
  return { revoking: await runSteps(step(true), () => {}, signal), doubtful };
}
