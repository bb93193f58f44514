import { expect, test } from 'vitest';
import { ApiError, type Aged } from './api';
import { sleep } from './browser';
import { REFRESH_INTERVAL, STALE_AFTER, watch } from './query';
import type { Update } from './stream';
import { advance, networkError, openTab, settle } from './testing';

function open(read: () => number) {
  let listener!: (update: Update) => void;
  const stream = { subscribe: (l: typeof listener) => ((listener = l), () => {}) };
  const query = { read: async () => read(), changedBy: 'leaderboard', spacing: 1000 } as const;
  const result = watch({ ...query, isOlder: (a, b) => a < b }, stream, openTab().signal);
  return { result, announce: () => listener({ type: 'leaderboard' }) };
}

test('a burst of events causes one read a second, and one more after the last', async () => {
  let reads = 0;
  const { announce } = open(() => ++reads);
  for (let i = 0; i < 29; i++) {
    await advance(100);
    announce();
  }
  await advance(5000);
  expect(reads).toBe(5);
  await advance(REFRESH_INTERVAL);
  expect(reads).toBe(6);
});

test('an older value is shown only if it persists', async () => {
  const values = [5, 4, 6, 3, 3];
  const { result } = open(() => values.shift() ?? 3);
  const shown = new Set<number | undefined>();
  result.subscribe(() => shown.add(result.get().data));
  await advance(3 * REFRESH_INTERVAL);
  expect([...shown]).toEqual([5, 6, 3]);
});

test('an error keeps the last value', async () => {
  let read = () => 1;
  const { result, announce } = open(() => read());
  await settle();
  read = networkError;
  announce();
  await advance(2000);
  expect(result.get()).toMatchObject({ data: 1, error: { code: 'offline' } });
});

test('a quiet query is read only after some event, after a failure, or when time changes its value', async () => {
  let listener!: (update: Update) => void;
  const stream = { subscribe: (l: typeof listener) => ((listener = l), () => {}) };
  const server = { reads: 0, connected: true, down: false, changesAt: Infinity };
  const read = async () => (server.reads++, server.down ? networkError() : server.changesAt);
  const query = { read, changedBy: 'hunt', spacing: 1000, changesAt: (at: number) => at } as const;
  watch({ ...query, quiet: () => server.connected }, stream, openTab().signal);
  async function readsIn(duration: number) {
    const before = server.reads;
    await advance(duration);
    return server.reads - before;
  }
  await settle();
  expect(await readsIn(10 * REFRESH_INTERVAL)).toBe(0);

  server.changesAt = Date.now() + 5 * REFRESH_INTERVAL;
  listener({ type: 'leaderboard' });
  expect(await readsIn(4 * REFRESH_INTERVAL)).toBe(1);
  server.changesAt = Infinity;
  expect(await readsIn(10 * REFRESH_INTERVAL)).toBe(1);

  server.down = true;
  listener({ type: 'leaderboard' });
  expect(await readsIn(4 * REFRESH_INTERVAL)).toBeGreaterThan(1);
  server.down = false;
  expect(await readsIn(10 * REFRESH_INTERVAL)).toBe(1);

  server.connected = false;
  expect(await readsIn(10 * REFRESH_INTERVAL)).toBeGreaterThan(8);
});

/** Standings whose default reads fail after 10 s while the server is down. */
function openStandings(down: boolean, stale: () => Promise<Aged<string>>) {
  let listener!: (update: Update) => void;
  const stream = { subscribe: (l: typeof listener) => ((listener = l), () => {}) };
  const server = { down, staleReads: 0 };
  const { signal } = openTab();
  async function read() {
    for (let i = 0; i < 10 && server.down; i++) await sleep(1000, signal);
    if (server.down) throw new ApiError({ type: '', title: '', status: 503, code: 'unavailable' });
    return 'current';
  }
  const readStale = () => (server.staleReads++, stale());
  const result = watch({ read, readStale, changedBy: 'leaderboard', spacing: 1000 }, stream, signal);
  return { result, server, emit: (type: 'leaderboard' | 'outdated') => listener({ type }) };
}

test('standings are kept with their age through an outage, if a replica has older ones', async () => {
  const opened = Date.now();
  const { result, server, emit } = openStandings(false, async () => ({ data: 'stale', age: 60_000 }));
  await advance(5000);
  expect(server.staleReads).toBe(0);
  server.down = true;
  emit('outdated');
  expect(result.get()).toEqual({ data: 'current', asOf: opened });
  await advance(60_000);
  expect(result.get()).toMatchObject({ data: 'current', asOf: opened });
  expect(server.staleReads).toBe(1);
  server.down = false;
  emit('leaderboard');
  await advance(2000);
  expect(result.get()).toEqual({ data: 'current' });
});

test('standings that are opened during an outage come from a stale read', async () => {
  const { result } = openStandings(true, async () => ({ data: 'stale', age: 240_000 }));
  await advance(STALE_AFTER);
  expect(result.get()).toEqual({ data: 'stale', asOf: Date.now() - 240_000 });
});

test('a recent stale read is not marked until a read fails', async () => {
  const { result } = openStandings(true, async () => ({ data: 'stale', age: 500 }));
  await advance(STALE_AFTER);
  const asOf = Date.now() - 500;
  expect(result.get()).toEqual({ data: 'stale' });
  await advance(10_000);
  expect(result.get()).toMatchObject({ data: 'stale', asOf });
});

test('standings are kept without an event or a replica, and the stale read is repeated', async () => {
  const opened = Date.now();
  const { result, server } = openStandings(false, async () => networkError());
  await settle();
  server.down = true;
  await advance(60_000);
  expect(result.get()).toMatchObject({ data: 'current', asOf: opened });
  expect(server.staleReads).toBeGreaterThan(1);
});

test('a stale read that returns after the recovery is ignored', async () => {
  let respond!: (stale: Aged<string>) => void;
  const { result, server } = openStandings(true, () => new Promise((resolve) => (respond = resolve)));
  await advance(STALE_AFTER);
  server.down = false;
  await advance(2000);
  respond({ data: 'stale', age: 0 });
  await settle();
  expect(result.get()).toEqual({ data: 'current' });
});
