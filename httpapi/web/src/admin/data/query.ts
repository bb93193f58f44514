/**
 * Data that is read again after events, and after the user's own changes. While a hunt's stream is connected, a value is
 * read only if something has happened in the hunt. Without a stream it is read periodically.
 */

import { useEffect, useRef, useState } from 'preact/compat';
import type { Aged } from '../../data/api';
import type { Live } from '../../data/model';
import { watch, type Query } from '../../data/query';
import type { Update } from '../../data/stream';
import { beginWork } from '../../ui/work';

const listeners = new Set<(update: Update) => void>();

/** The events of the current hunt's stream, and the resets of `refresh`. */
export const updates = {
  /** Whether the stream is connected, so that it reports every change of the hunt and its teams. */
  connected: false,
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

/** The interval of a value whose every change is among the events that it is read `on`. */
export const NEVER = Infinity;

interface Options<T> {
  /** For standings; see Query. */
  readStale?: () => Promise<Aged<T>>;
  /** The events after which to read again: their types, or a predicate. */
  on?: Update['type'][] | ((update: Update) => boolean);
  /** The least time between two reads, in milliseconds. */
  spacing?: number;
  /** The longest time until the value is read after any other event, in milliseconds. The default is 15 s. */
  interval?: number;
  /** See Query. */
  lag?: number;
  /** See Query. */
  changesAt?: (value: T, readAt: number) => number;
  /** Keeps the data of the previous key until the new data arrives, so that a filtered list does not flash. */
  keep?: boolean;
}

/** Watches a value while the component is mounted and the tab is visible. A new key starts a new query. */
export function useQuery<T>(key: string, read: () => Promise<T>, options: Options<T> = {}): Live<T> {
  const { keep } = options;
  const [state, setState] = useState<{ key: string; result: Live<T> }>();
  const latest = useRef({ read, options });
  latest.current = { read, options };
  useEffect(() => {
    const stop = new AbortController();
    const current = () => latest.current.options;
    const query: Query<T> = {
      read: () => latest.current.read(),
      readStale: options.readStale && (() => current().readStale!()),
      changedBy(update) {
        const { on = [] } = current();
        return typeof on === 'function' ? on(update) : on.includes(update.type);
      },
      quiet: () => updates.connected,
      changesAt: (value, readAt) => current().changesAt?.(value, readAt) ?? Infinity,
      lag: options.lag,
      get spacing() {
        return current().spacing ?? 500;
      },
      get interval() {
        return current().interval;
      },
    };
    const result = watch(query, updates, stop.signal);
    result.subscribe(() => stop.signal.aborted || setState({ key, result: result.get() }));
    return () => stop.abort();
  }, [key]);

  // The data of the previous key does not show that a search or a filter is still being read.
  const showsPrevious = keep && !!state && state.key !== key;
  useEffect(() => (showsPrevious ? beginWork() : undefined), [showsPrevious]);
  return state && (state.key === key || keep) ? state.result : {};
}
