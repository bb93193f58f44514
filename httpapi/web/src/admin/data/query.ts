/** Data that is read again after events, after the user's own changes, and periodically. */

import { useEffect, useRef, useState } from 'preact/compat';
import type { Aged } from '../../data/api';
import type { Live } from '../../data/model';
import { watch } from '../../data/query';
import type { Update } from '../../data/stream';

const listeners = new Set<(update: Update) => void>();

/** The events of the current hunt's stream, and the resets of `refresh`. */
export const updates = {
  subscribe(listener: (update: Update) => void): () => void {
    listeners.add(listener);
    return () => void listeners.delete(listener);
  },
  emit(update: Update): void {
    for (const listener of [...listeners]) listener(update);
  },
};

/** Makes all mounted queries read again. */
export function refresh(): void {
  updates.emit({ type: 'reset' });
}

interface Options<T> {
  /** For standings; see Query. */
  readStale?: () => Promise<Aged<T>>;
  /** The events after which to read again: their types, or a predicate. */
  on?: Update['type'][] | ((update: Update) => boolean);
  /** The least time between two reads, in milliseconds. */
  spacing?: number;
  /** The time between two reads without an event, in milliseconds. The default is 15 s. */
  interval?: number;
  /** Keeps the data of the previous key until the new data arrives, so that a filtered list does not flash. */
  keep?: boolean;
}

/** Watches a value while the component is mounted and the tab is visible. A new key starts a new query. */
export function useQuery<T>(key: string, read: () => Promise<T>, options: Options<T> = {}): Live<T> {
  const { on = [], spacing = 500, interval, keep } = options;
  const [state, setState] = useState<{ key: string; result: Live<T> }>();
  const latest = useRef({ read, options });
  latest.current = { read, options };
  useEffect(() => {
    const stop = new AbortController();
    const changedBy = typeof on === 'function' ? on : ({ type }: Update) => on.includes(type);
    const readStale = options.readStale && (() => latest.current.options.readStale!());
    const query = { read: () => latest.current.read(), readStale, changedBy, spacing, interval };
    const result = watch(query, updates, stop.signal);
    result.subscribe(() => stop.signal.aborted || setState({ key, result: result.get() }));
    return () => stop.abort();
  }, [key]);
  return state && (state.key === key || keep) ? state.result : {};
}
