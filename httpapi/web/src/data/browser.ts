/** Browser facilities that may be missing. Plain HTTP has no Web Locks, and tests have no document. */

export function isVisible(): boolean {
  return globalThis.document?.visibilityState !== 'hidden';
}

/** Calls the listener when the page is shown, hidden or restored from history, and when the network comes or goes. */
export function onEnvironmentChange(listener: () => void, signal: AbortSignal): void {
  globalThis.document?.addEventListener('visibilitychange', listener, { signal });
  globalThis.addEventListener?.('pageshow', (event) => event.persisted && listener(), { signal });
  for (const type of ['online', 'offline']) globalThis.addEventListener?.(type, listener, { signal });
}

/** Opens a channel to the other tabs, and returns the function that sends a message to them. */
export function openChannel<T>(name: string, receive: (message: T) => void, signal: AbortSignal): (message: T) => void {
  if (typeof BroadcastChannel === 'undefined') return () => {};
  const channel = new BroadcastChannel(name);
  channel.onmessage = ({ data }) => receive(data as T);
  signal.addEventListener('abort', () => channel.close());
  return (message) => void (signal.aborted || channel.postMessage(message));
}

export interface LockOptions {
  /** Cancels the wait for the lock. */
  signal?: AbortSignal;
  /** Takes the lock from its holder. A browser can freeze a tab that holds one. */
  steal?: boolean;
}

/**
 * Runs work while no other tab holds a lock, and returns whether it ran. Its argument is aborted if the lock is
 * stolen. Without Web Locks it runs at once, so work must be safe, if wasteful, in several tabs at a time.
 */
export async function withLock(
  name: string,
  { signal, steal }: LockOptions,
  work: (lost: AbortSignal) => Promise<void>,
): Promise<boolean> {
  const lost = new AbortController();
  let running: Promise<void> | undefined;
  const run = () => (running = work(lost.signal));
  try {
    await navigator.locks.request(name, steal ? { steal } : { signal }, run);
  } catch {
    if (running) lost.abort();
    else if (!signal?.aborted) void run();
  }
  await running;
  return running !== undefined;
}

/** Resolves after some milliseconds, or when the signal is aborted. */
export function sleep(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, signal.aborted ? 0 : ms);
    signal.addEventListener('abort', done);
  });
}
