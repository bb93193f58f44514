/** The data layer, as the player app's screens use it. */

import { createContext, use } from 'preact/compat';
import { aged, api, ApiError } from './api';
import { Game } from './game';
import { pageLifetime, pageStream, useObservable, useQuery } from './live';
import type { GameState, Live, OutboxState, Team } from './model';
import { huntId } from './page';

export { ApiError, asApiError } from './api';
export { useConnection, useHistory, useLeaderboard, useNow } from './live';
export type { Game };
export type * from './model';
export { huntId, huntPath, mediaUrl, prefix, shareUrl } from './page';
export { serverClock } from './time';

let game: Game | undefined;

/** Replaces the page's Game, so that the console can show a draft in the player's components. */
export const PreviewGame = createContext<Game | undefined>(undefined);

/** Returns the page's Game. The first call starts it. */
export function useGame(): Game {
  return use(PreviewGame) ?? (game ??= new Game(huntId, pageStream(), pageLifetime));
}

export function useGameState(): GameState {
  return useObservable(useGame().state);
}

export function useOutbox(): OutboxState {
  return useObservable(useGame().outbox);
}

/** Returns the team's ranks, overall and in its division. They are absent while the team is not ranked. */
export function useRank(): Live<Pick<Team, 'rank' | 'division_rank'> | undefined> {
  const { team } = useGameState();
  const path = { hunt: huntId, team: team?.id ?? '' };
  async function read(consistency?: 'stale') {
    const params = { path, query: { rank: true, consistency } };
    const result = await aged(api.GET('/v1/hunts/{hunt}/teams/{team}', { params }));
    if (!result.data.rank_unavailable) return result;
    throw new ApiError({ type: 'about:blank', title: 'Unavailable', status: 503, code: 'unavailable' });
  }
  return useQuery(path.team, {
    read: async () => team && (await read()).data,
    readStale: () => read('stale'),
    changedBy: 'leaderboard',
    // A rank is counted on every partition.
    spacing: 5000,
  });
}
