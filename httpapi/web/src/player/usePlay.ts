import { format, t } from '../i18n';
import { isOpen } from './clues/summary';
import { useGameState, type Hunt, type Team } from './data';

type Clock = NonNullable<Team['clock']>;

const phases = {
  waiting: 'lobby',
  ready: 'lobby',
  running: 'playing',
  late: 'playing',
  paused: 'paused',
  finished: 'ended',
  over: 'ended',
} as const satisfies Record<Clock['state'], string>;

/** Returns the state of the game for the screens inside the Frame, where the team has joined. */
export function usePlay() {
  const state = useGameState();
  const clock: Clock = state.team?.clock ?? { state: 'running' };
  const canBuy = !!state.offers?.some((offer) => offer.key_cost <= (state.team?.keys ?? 0));
  const idle = !state.clues.some(isOpen) && !canBuy;
  // A permanent trail never ends, so its visitors need no finish to get their results.
  const visited = !!state.team?.visitor && state.team.solves > 0 && idle;
  // Once the hunt is closed, teams that have not finished have the ending too.
  const earned =
    !!state.ending && (state.hunt?.state !== 'closed' || !state.clues.some((c) => c.state === 'open' && !c.spent));
  const through = !!state.hunt?.ends_with_clues && !!state.team?.complete;
  const finished = clock.state === 'finished' || !!state.team?.finished_at || earned || visited || through;
  // In a hunt without a clock, a team that has finished may go on with its open clues.
  const done = finished && clock.state === 'running' && idle;
  const phase = done ? 'ended' : phases[clock.state];
  const awaitsJudge = idle && !state.ending && state.clues.some((clue) => clue.state === 'pending');
  // Nothing that a test team does counts, so it is shown the result that an ordinary team would have.
  const team = state.team?.trial ? { ...state.team, ...state.team.trial } : state.team!;
  return { ...state, hunt: state.hunt!, team, clock, finished, awaitsJudge, canBuy, phase };
}

/** The ids that the editor and the importer generate, which mean nothing to a player. */
const GENERATED_ID = /^(clue|line|row)-/;

/** Returns a function that names a clue. The server sends no title for a clue that the team no longer has. */
export function useClueTitle(): (id?: string) => string {
  const { clues } = useGameState();
  return (id = '') => clues.find((clue) => clue.id === id)?.title ?? (GENERATED_ID.test(id) ? t.clue.removed : id);
}

/** Whether a team's points mean anything. The clues of a party have none, unless the organizer has added some. */
export function showsPoints(hunt: Hunt, score: number): boolean {
  return hunt.ranking.includes('points') && (hunt.occasion !== 'party' || score !== 0);
}

/** Returns the figure that stands for a team: its points, or else its solves. */
export function standing(hunt: Hunt, { score, solves }: Pick<Team, 'score' | 'solves'>) {
  return showsPoints(hunt, score)
    ? { value: format.number(score), unit: t.common.pointsUnit({ n: score }) }
    : { value: format.number(solves), unit: t.common.solvesUnit };
}
