/** Combines the server's state with the one that the engine computed. Either may know something that the other lacks. */

import type { Clue, GameState } from '../data/model';
import { lastReset } from '../data/store';
import type { Output } from './engine-protocol';

const STAGES = { open: 0, closed: 1, pending: 2, saved: 2, skipped: 3, solved: 4 };

function isFurther(a: Clue, b: Clue): boolean {
  if (a.state !== b.state) return STAGES[a.state] > STAGES[b.state];
  const steps = (clue: Clue) =>
    Number(!clue.arrive) +
    Number(!!clue.spent) +
    (clue.parts?.found ?? 0) +
    clue.hints.filter((hint) => hint.taken).length;
  return steps(a) > steps(b);
}

/**
 * Returns the provisional state. The signal may have gone between a pushed change and the checkpoint that has it, so
 * progress that only the server's state has is kept.
 */
export function merge(server: GameState, local: Output): GameState {
  if (lastReset(server.timeline) > lastReset(local.timeline)) return server;
  const team = { ...server.team, ...local.team, prizes: server.team?.prizes }; // only the server awards them
  const clues = new Map(local.clues.clues.map((clue) => [clue.id, clue]));
  for (const clue of server.clues) {
    const own = clues.get(clue.id);
    if (own && !isFurther(clue, own)) continue;
    clues.set(clue.id, clue);
    if (clue.state === 'solved' && own?.state !== 'solved') {
      team.score += clue.value;
      team.solves++;
    }
  }
  const { clock } = server.team!;
  const stopped = ['paused', 'finished', 'over'].includes(clock?.state ?? '') && team.clock?.state !== 'finished';
  const started = clock?.state === 'running' && ['waiting', 'ready', 'paused'].includes(team.clock?.state ?? '');
  if (stopped || started) {
    team.clock = clock;

    // Points that fall with time stop and go on with the clock.
    for (const { id, state, value, time_decay } of server.clues) {
      const own = clues.get(id)!;
      if (time_decay && own.state === state) clues.set(id, { ...own, value, time_decay });
    }
  }
  return {
    ...server,
    team,
    clues: [...clues.values()],
    rounds: local.clues.rounds.length < server.rounds.length ? server.rounds : local.clues.rounds,
    intro: local.clues.intro || server.intro,
    ending: local.clues.ending || server.ending,
    timeline: local.timeline.length < server.timeline.length ? server.timeline : local.timeline,
  };
}

/** Reports whether the engine's state has progress that the server's lacks, such as a clue that opened by time. */
export function isAhead(server: GameState, local: Output): boolean {
  const summary = ({ team, clues, timeline }: GameState) =>
    [team?.clock?.state, timeline.length, clues.map(({ id, state }) => `${id} ${state}`).sort()].join();
  return summary(merge(server, local)) !== summary(server);
}
