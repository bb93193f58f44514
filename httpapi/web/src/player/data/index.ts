/** The data layer, as the player app's screens use it. */

import { createContext, use } from 'preact/compat';
import { pageLifetime, useObservable } from '../../data/live';
import type { Connection, GameState, History, Live, OutboxState, Standings } from '../../data/model';
import { huntId } from '../../data/page';
import { Game } from './game';
import { useHistoryOf, useStandingsOf } from './standings';

export { ApiError, asApiError } from '../../data/api';
export { useNow } from '../../data/live';
export type { Game };
export type * from '../../data/model';
export { asShown, awaitsConfirmation, isMiss, isMove } from '../../data/outbox';
export { huntId, huntPath, mediaUrl, prefix, shareUrl } from '../../data/page';
export { serverClock } from '../../data/time';

let game: Game | undefined;

/** Replaces the page's Game, so that the console can show a draft in the player's components. */
export const PreviewGame = createContext<Game | undefined>(undefined);

/** Returns the page's Game. The first call starts it. */
export function useGame(): Game {
  return use(PreviewGame) ?? (game ??= new Game(huntId, pageLifetime));
}

export function useGameState(): GameState {
  return useObservable(useGame().state);
}

export function useOutbox(): OutboxState {
  return useObservable(useGame().outbox);
}

/** Returns the module of offline play, once it is loaded. Other hunts never load it. */
export function useOfflinePlay() {
  return useObservable(useGame().offline);
}

export function useConnection(): Connection {
  return useObservable(useGame().connection);
}

/** Returns the first rows of a leaderboard, with the team's ranks. Only one component may use it at a time. */
export function useStandings({ division = '', size = 1 } = {}): Live<Standings> {
  return useStandingsOf(useGame(), division, size);
}

/** Returns the scores of the top ten over time. It needs useStandings to notice changes. */
export function useHistory(division = ''): Live<History> {
  return useHistoryOf(useGame(), division);
}
