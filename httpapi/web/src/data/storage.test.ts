import type { IDBPDatabase } from 'idb';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { withDatabase } from './storage';
import { settle, uniqueName } from './testing';

let page: EventTarget;

beforeEach(() => {
  page = new EventTarget();
  vi.stubGlobal('addEventListener', page.addEventListener.bind(page));
  vi.stubGlobal('removeEventListener', page.removeEventListener.bind(page));
});

test.each<[string, (db: IDBPDatabase, key: string) => Promise<unknown>]>([
  ['a single read', (db, key) => db.get('state', key)],
  ['a transaction that only reads', (db, key) => db.transaction('state').store.get(key)],
])('leaving the page during %s raises no uncaught error, and the read is repeated', async (_, read) => {
  const uncaught = vi.fn();
  process.on('unhandledRejection', uncaught);
  onTestFinished(() => void process.off('unhandledRejection', uncaught));
  const key = uniqueName();
  await withDatabase((db) => db.put('state', 'stored', key));

  let attempts = 0;
  const value = await withDatabase((db) => {
    const reading = read(db, key);
    if (++attempts === 1) page.dispatchEvent(new Event('pagehide'));
    return reading;
  });
  await settle();

  expect({ value, attempts }).toEqual({ value: 'stored', attempts: 2 });
  expect(uncaught).not.toHaveBeenCalled();
});
