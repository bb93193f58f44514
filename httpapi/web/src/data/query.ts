/** Values that are read again when the event stream reports a change. */

import { asApiError, type Aged } from './api';
import { isVisible, sleep } from './browser';
import type { Live } from './model';
import { Cell } from './observable';
import type { EventStream, Update } from './stream';
import { backoff, Task } from './task';
import { serverClock } from './time';

/** A value is read this often without an event, in milliseconds, unless its query is `quiet`. */
export const REFRESH_INTERVAL = 15_000;

/** Milliseconds after which the first read of standings is joined by a stale one. In an outage it takes 10 s to fail. */
export const STALE_AFTER = 2000;
/** The age in milliseconds up to which a stale read counts as current. A healthy replica reports a few seconds. */
const CURRENT_AGE = 4000;

export type Events = Pick<EventStream, 'subscribe'>;

export interface Query<T> {
  read(): Promise<T>;
  /** Reads with `consistency=stale`. Standings have it, because they need every partition of the hunt. */
  readStale?(): Promise<Aged<T>>;
  /** The type of event that announces a change, or a function that recognizes such events. */
  changedBy: Update['type'] | ((update: Update) => boolean);
  /** The time between two reads without an event, in milliseconds. The default is REFRESH_INTERVAL. */
  interval?: number;
  /** Reports whether the value cannot have changed without any event. The read after the interval is then left out. */
  quiet?(): boolean;
  /** Returns when a value may change without an event. Both times are in milliseconds on the server's clock. */
  changesAt?(value: T, readAt: number): number;
  /** The milliseconds by which the value may follow an event. It is read once more that long after the last one. */
  lag?: number;
  /** The least time between two reads, in milliseconds. */
  spacing: number;
  /** Reports whether a value is older than another. */
  isOlder?(value: T, other: T): boolean;
}

/**
 * Keeps a query's result current while the page is visible, until the signal is aborted. While standings are
 * unavailable, the result is the newer of the last one and one stale read, and has an asOf.
 */
export function watch<T>(query: Query<T>, stream: Events, stopped: AbortSignal): Cell<Live<T>> {
  const result = new Cell<Live<T>>({});
  let failures = 0;
  let announced = false;
  let wasOlder = false;
  /** Whether the value may be out of date: there was an event since the last read began, or that read failed. */
  let doubtful = true;
  /** When the last event arrived. One may just have preceded the query. */
  let eventAt = serverClock.now();
  /** When the data of the result was current. */
  let currentAt = -Infinity;
  /** Whether a read has failed, or the stream has reported an outage, since the last successful read. */
  let outdated = false;
  /** The stale read since the last successful read, unless it has failed. */
  let fallback: Promise<Aged<T>> | undefined;

  function markOutdated(): void {
    outdated = true;
    if (query.readStale && result.get().data !== undefined) result.set({ ...result.get(), asOf: currentAt });
  }

  async function fallBack(): Promise<void> {
    if (!query.readStale || fallback || stopped.aborted) return;
    const began = serverClock.now();
    const request = (fallback = query.readStale());
    const stale = await request.catch(() => undefined);
    if (fallback !== request) return;
    if (!stale) fallback = undefined;
    if (!stale || began - stale.age <= currentAt) return;
    currentAt = began - stale.age;
    result.set({ data: stale.data, asOf: outdated || stale.age > CURRENT_AGE ? currentAt : undefined });
  }

  /** Returns the milliseconds until the value may change without a further event. */
  function untilChange(): number {
    const { data } = result.get();
    if (data === undefined) return Infinity;

    const trailingRead = query.lag && currentAt < eventAt + query.lag ? eventAt + query.lag : Infinity;
    return Math.min(trailingRead, query.changesAt?.(data, currentAt) ?? Infinity) - serverClock.now();
  }
  const nextTurn = () => Math.max(0, Math.min(query.interval ?? REFRESH_INTERVAL, untilChange()));

  const task = new Task(async () => {
    if (!isVisible()) return undefined;
    if (!doubtful && query.quiet?.() && untilChange() > 0) return nextTurn();

    const again = announced;
    announced = false;
    doubtful = again;
    const began = serverClock.now();
    const slow = result.get().data === undefined ? setTimeout(fallBack, STALE_AFTER) : undefined;
    try {
      const data = await query.read().finally(() => clearTimeout(slow));
      const shown = result.get().data;
      // Another node may be a moment behind. A value that stays older is real: a team was removed, say.
      wasOlder = !wasOlder && shown !== undefined && !!query.isOlder?.(data, shown);
      result.set({ data: wasOlder ? shown : data });
      doubtful ||= wasOlder;
      failures = 0;
      currentAt = began;
      outdated = false;
      fallback = undefined;
    } catch (error) {
      doubtful = true;
      const { problem } = asApiError(error);
      const stale = problem.status >= 500 ? fallBack() : undefined;
      // Without data, the error would be shown until the stale read returns.
      if (result.get().data === undefined) await stale;
      result.set({ data: result.get().data, error: problem });
      markOutdated();
      await sleep(query.spacing, stopped);
      return backoff(failures++, problem.retry_after_ms);
    }
    await sleep(query.spacing, stopped);
    return again || wasOlder ? 0 : nextTurn();
  }, stopped);
  const unsubscribe = stream.subscribe((update) => {
    doubtful = true;
    eventAt = serverClock.now();
    if (update.type === 'outdated') {
      markOutdated();
      void fallBack();
      return;
    }
    const changed = typeof query.changedBy === 'function' ? query.changedBy(update) : update.type === query.changedBy;

    // Nodes cache standings for a second, so the read that follows such an event may miss its change.
    announced ||= changed && update.type === 'leaderboard';
    if (changed || update.type === 'reset') void task.run();
  });
  stopped.addEventListener('abort', unsubscribe);
  void task.run();
  return result;
}
