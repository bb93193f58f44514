/** The data layer, as screens use it. */

import type { Connection, Game, GameState, History, Leaderboard, Live, OutboxState } from './model';

export { ApiError, asApiError } from './api';
export type * from './model';
export { huntId, huntPath, mediaUrl, prefix, shareUrl } from './page';
export { serverClock } from './time';

/** Returns the page's Game. The first call starts it, and registers the service worker. */
export declare function useGame(): Game;
export declare function useGameState(): GameState;
export declare function useOutbox(): OutboxState;
export declare function useConnection(): Connection;
/** Returns the server's time in milliseconds, and renders again every interval. */
export declare function useNow(interval?: number): number;
/** Returns the first rows of the leaderboard (default 100), including teams without a solve. */
export declare function useLeaderboard(options?: { division?: string; size?: number }): Live<Leaderboard>;
/** Returns the scores over time of the top ten. */
export declare function useHistory(division?: string): Live<History>;
/** Returns the team's overall rank. The data is absent while the team is not ranked. */
export declare function useRank(): Live<number | undefined>;
