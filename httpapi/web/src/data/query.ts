/** Values that are read again when the event stream reports a change. */

import { asApiError } from './api';
import { isVisible, sleep } from './browser';
import type { Live } from './model';
import { Cell } from './observable';
import type { EventStream, Update } from './stream';
import { backoff, Task } from './task';

/** A value is read this often without an event, in milliseconds. Events report changes of the top ten only. */
export const REFRESH_INTERVAL = 15_000;

export interface Query<T> {
  read(): Promise<T>;
  /** The type of event that announces a change, or a function that recognizes such events. */
  changedBy: Update['type'] | ((update: Update) => boolean);
  /** The time between two reads without an event, in milliseconds. The default is REFRESH_INTERVAL. */
  interval?: number;
  /** The least time between two reads, in milliseconds. */
  spacing: number;
  /** Reports whether a value is older than another. */
  isOlder?(value: T, other: T): boolean;
}

/** Keeps a query's result current while the page is visible, until the signal is aborted. */
export function watch<T>(query: Query<T>, stream: Pick<EventStream, 'subscribe'>, stopped: AbortSignal): Cell<Live<T>> {
  const result = new Cell<Live<T>>({});
  let failures = 0;
  let announced = false;
  let wasOlder = false;
  const task = new Task(async () => {
    if (!isVisible()) return undefined;
    // Nodes cache for a second, so the read that follows an event may miss its change.
    const again = announced;
    announced = false;
    try {
      const [data, shown] = [await query.read(), result.get().data];
      // Another node may be a moment behind. A value that stays older is real: a team was removed, say.
      wasOlder = !wasOlder && shown !== undefined && !!query.isOlder?.(data, shown);
      result.set({ data: wasOlder ? shown : data });
      failures = 0;
    } catch (error) {
      const { problem } = asApiError(error);
      result.set({ data: result.get().data, error: problem });
      await sleep(query.spacing, stopped);
      return backoff(failures++, problem.retry_after_ms);
    }
    await sleep(query.spacing, stopped);
    return again || wasOlder ? 0 : (query.interval ?? REFRESH_INTERVAL);
  }, stopped);
  const unsubscribe = stream.subscribe((update) => {
    const changed = typeof query.changedBy === 'function' ? query.changedBy(update) : update.type === query.changedBy;
    announced ||= changed;
    if (changed || update.type === 'reset') void task.run();
  });
  stopped.addEventListener('abort', unsubscribe);
  void task.run();
  return result;
}
