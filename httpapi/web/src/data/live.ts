/** Hooks for the data that the player app and the big screen share. */

import { useEffect, useState, useSyncExternalStore } from 'preact/compat';
import { aged, api, body } from './api';
import type { Connection, History, Hunt, Leaderboard, Live } from './model';
import type { Observable } from './observable';
import { huntId } from './page';
import { watch, type Query } from './query';
import { EventStream } from './stream';
import { serverClock } from './time';

/** The signal of what lives as long as the page. */
export const pageLifetime = new AbortController().signal;

let stream: EventStream | undefined;

// These pages always ask for the public view: a projector that an organizer has signed in must not show frozen play.
export function pageStream(): EventStream {
  return (stream ??= new EventStream(huntId, pageLifetime, '?view=public'));
}

export function useObservable<T>(observable: Observable<T>): T {
  return useSyncExternalStore(observable.subscribe, observable.get);
}

/** Watches a query while the component is mounted. The key identifies the query, and a new key starts without data. */
export function useQuery<T>(key: string, query: Query<T>): Live<T> {
  const [state, setState] = useState<{ key: string; result: Live<T> }>();
  useEffect(() => {
    const stop = new AbortController();
    const result = watch(query, pageStream(), stop.signal);
    result.subscribe(() => stop.signal.aborted || setState({ key, result: result.get() }));
    return () => stop.abort();
  }, [key]);
  return state?.key === key ? state.result : {};
}

export function useConnection(): Connection {
  return useObservable(pageStream().connection);
}

/** Returns the server's time in milliseconds, and renders again at every multiple of the interval. */
export function useNow(interval = 1000): number {
  const [ticks, setTicks] = useState(0);
  useEffect(() => {
    const timer = setTimeout(setTicks, interval - (serverClock.now() % interval), ticks + 1);
    return () => clearTimeout(timer);
  }, [interval, ticks]);
  return serverClock.now();
}

const path = { hunt: huntId };

function earlier(a: { as_of?: string; frozen: boolean }, b: typeof a): boolean {
  return a.frozen === b.frozen && Date.parse(a.as_of ?? '1970') < Date.parse(b.as_of ?? '1970');
}

/** Returns the first rows of the leaderboard, including teams without a solve. */
export function useLeaderboard({ division = '', size = 100 } = {}): Live<Leaderboard> {
  const query = { include: 'all', division: division || undefined, page_size: size, view: 'public' } as const;
  const get = (consistency?: 'stale') =>
    api.GET('/v1/hunts/{hunt}/leaderboard', { params: { path, query: { ...query, consistency } } });
  return useQuery<Leaderboard>(`${size} ${division}`, {
    read: () => body(get()),
    readStale: () => aged(get('stale')),
    changedBy: 'leaderboard',
    spacing: 1000,
    isOlder: earlier,
  });
}

/** Returns the scores of the top ten over time. */
export function useHistory(division = ''): Live<History> {
  const query = { top: 10, division: division || undefined, view: 'public' } as const;
  return useQuery<History>(division, {
    read: () => body(api.GET('/v1/hunts/{hunt}/leaderboard/history', { params: { path, query } })),
    changedBy: 'leaderboard',
    spacing: 2000,
    isOlder: earlier,
  });
}

/** Returns the hunt, for a page without a team. */
export function useHunt(): Live<Hunt> {
  return useQuery<Hunt>('', {
    read: () => body(api.GET('/v1/hunts/{hunt}', { params: { path } })),
    changedBy: 'hunt',
    spacing: 1000,
    isOlder: (a, b) => a.version < b.version,
  });
}
