/** Hooks for the data that the player app and the big screen share. */

import { useEffect, useState, useSyncExternalStore } from 'preact/compat';
import { aged, api, body } from './api';
import type { History, Leaderboard, Live } from './model';
import type { Observable } from './observable';
import { huntId } from './page';
import { watch, type Events, type Query } from './query';
import { serverClock } from './time';

/** The signal of what lives as long as the page. */
export const pageLifetime = new AbortController().signal;

/** The events of a query that only polls. */
export const NO_EVENTS: Events = { subscribe: () => () => {} };

export function useObservable<T>(observable: Observable<T>): T {
  return useSyncExternalStore(observable.subscribe, observable.get);
}

/** Watches a query, if any, while the component is mounted. The key identifies it; a new one starts without data. */
export function useQuery<T>(key: string, events: Events, query: Query<T> | undefined): Live<T> {
  const [state, setState] = useState<{ key: string; result: Live<T> }>();
  useEffect(() => {
    if (!query) return undefined;
    const stop = new AbortController();
    const result = watch(query, events, stop.signal);
    result.subscribe(() => stop.signal.aborted || setState({ key, result: result.get() }));
    return () => {
      stop.abort();
      setState(undefined);
    };
  }, [key]);
  return state?.key === key ? state.result : {};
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

/** The first rows of the public leaderboard, including teams without a solve. */
export function leaderboardQuery(division: string, size: number, category = ''): Query<Leaderboard> {
  const query = {
    include: 'all',
    division: division || undefined,
    category: category || undefined,
    page_size: size,
    view: 'public',
  } as const;
  const get = (consistency?: 'stale') =>
    api.GET('/v1/hunts/{hunt}/leaderboard', { params: { path, query: { ...query, consistency } } });
  return {
    read: () => body(get()),
    readStale: () => aged(get('stale')),
    changedBy: 'leaderboard',
    spacing: 1000,
    isOlder: earlier,
  };
}

/** The scores of the top ten over time. */
export function historyQuery(division: string, category = ''): Query<History> {
  const query = { top: 10, division: division || undefined, category: category || undefined, view: 'public' } as const;
  return {
    read: () => body(api.GET('/v1/hunts/{hunt}/leaderboard/history', { params: { path, query } })),
    changedBy: 'leaderboard',
    spacing: 2000,
    isOlder: earlier,
  };
}
