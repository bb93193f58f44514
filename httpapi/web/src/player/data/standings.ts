/** The standings in the player app. A socket pushes them; without one, or in an outage, they are read. */

import { useEffect, useMemo } from 'preact/compat';
import { aged, api, body } from '../../data/api';
import { historyQuery, leaderboardQuery, NO_EVENTS, useObservable, useQuery } from '../../data/live';
import type { History, Leaderboard, Live, Standings, Team } from '../../data/model';
import { huntId } from '../../data/page';
import type { Events, Query } from '../../data/query';
import { RECONNECT_TIME } from '../../data/sync';
import { serverClock } from '../../data/time';
import type { Game } from './game';

/** Milliseconds between two reads of standings, and the least between two of the graph. */
const SPACING = 5000;
/** The graph is read this often even if the first ten rows have not changed. */
const HISTORY_INTERVAL = 60_000;

function standingsQuery(team: string, division: string, size: number): Query<Standings> {
  const board = leaderboardQuery(division, size);
  const readTeam = (consistency?: 'stale') =>
    api.GET('/v1/hunts/{hunt}/teams/{team}', {
      params: { path: { hunt: huntId, team }, query: { rank: true, consistency } },
    });
  const combine = ({ leaderboard, frozen, divisions, next_page_token }: Leaderboard, own: Team): Standings => {
    const { rank, division_rank } = own;
    return { rows: leaderboard, frozen, divisions, truncated: !!next_page_token, rank, division_rank };
  };
  return {
    read: async () => combine(...(await Promise.all([board.read(), body(readTeam())]))),
    readStale: async () => {
      const [rows, own] = await Promise.all([board.readStale!(), aged(readTeam('stale'))]);
      return { data: combine(rows.data, own.data), age: Math.max(rows.age, own.age) };
    },
    changedBy: 'leaderboard',
    spacing: 0,
    interval: SPACING,
  };
}

/** Returns the first rows of a leaderboard, and the team's ranks. Only one component may use it at a time. */
export function useStandingsOf(game: Game, division: string, size: number): Live<Standings> {
  useEffect(() => game.watch({ division: division || undefined, size }), [division, size]);
  useEffect(() => () => game.watch({ size: 0 }), []);
  const pushed = useObservable(game.standings);
  const connection = useObservable(game.connection);
  const team = useObservable(game.state).team!.id;
  const reading = connection === 'polling' || connection === 'offline' || pushed.asOf !== undefined;
  const key = `${reading} ${size} ${division}`;
  const read = useQuery(key, NO_EVENTS, reading ? standingsQuery(team, division, size) : undefined);
  if (!reading) return pushed;
  // Without a socket, what it has pushed was current until the reads began.
  const pushedAt = pushed.asOf ?? game.liveUntil;
  if (read.data && (!pushed.data || (read.asOf ?? Infinity) > pushedAt)) return read;
  return { data: pushed.data, error: read.error, asOf: pushed.data && (read.error ? pushedAt : pushed.asOf) };
}

/** Returns the scores of the top ten over time, and reads them again when their rows change. */
export function useHistoryOf(game: Game, division: string): Live<History> {
  const events = useMemo((): Events => {
    const top = () => JSON.stringify(game.standings.get().data?.rows.slice(0, 10));
    return {
      subscribe: (listener) => {
        let last = top();
        return game.standings.subscribe(() => {
          if (top() !== last) listener({ type: 'leaderboard' });
          last = top();
        });
      },
    };
  }, [game]);

  // The socket may have ended with its node. The graph on the screen then waits until all phones have a new one.
  const query = historyQuery(division);
  let shown = false;
  const read = async () => {
    const wait = game.liveUntil + RECONNECT_TIME - serverClock.now();
    if (shown && wait > 0) await new Promise((resolve) => setTimeout(resolve, wait));
    const history = await query.read();
    shown = true;
    return history;
  };
  return useQuery(division, events, { ...query, read, spacing: SPACING, interval: HISTORY_INTERVAL });
}
