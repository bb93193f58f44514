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
  progress?: Schemas['RejudgeProgress'];
  done: boolean;
  token?: string;
}

export const notStarted: Outcome = {
  changes: [],
  counts: { gain: 0, loss: 0, moved: 0, parts: 0 },
  total: 0,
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
    const { changes, progress, done, next_page_token: token } = await step(outcome.token);
    const counts = { ...outcome.counts };
    for (const change of changes) counts[effectOf(change)]++;
    const kept = outcome.changes.concat(changes).slice(0, MAX_CHANGES);
    outcome = { changes: kept, counts, total: outcome.total + changes.length, progress, done, token };
    if (!signal.aborted) report(outcome);
  }
  return outcome;
}
