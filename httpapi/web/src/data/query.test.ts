import { expect, test } from 'vitest';
import { REFRESH_INTERVAL, watch } from './query';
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
