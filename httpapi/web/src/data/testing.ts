/** Fakes for the tests of the data layer. */

import 'fake-indexeddb/auto';
import { IDBFactory } from 'fake-indexeddb';
import { afterEach, beforeEach, vi } from 'vitest';
import { reachable } from './api';
import type { OutboxOptions } from './outbox';

// An earlier file of tests may have used the same process.
globalThis.indexedDB = new IDBFactory();

export function json(body: unknown, status = 200): Response {
  const type = status < 400 ? 'application/json' : 'application/problem+json';
  return new Response(JSON.stringify(body), { status, headers: { 'Content-Type': type } });
}

export function problem(status: number, code: string, fields = {}): Response {
  return json({ type: `urn:cairn:problem:${code}`, title: code, status, code, ...fields }, status);
}

export function htmlPage(status: number): Response {
  return new Response('<h1>Sign in to the Wi-Fi</h1>', { status, headers: { 'Content-Type': 'text/html' } });
}

export function networkError(): never {
  throw new TypeError('Failed to fetch');
}

/** Makes fetch call a handler. Like the real one, it rejects when the request is aborted. */
export function serve(handle: (request: Request) => Response | Promise<Response>): void {
  vi.stubGlobal('fetch', (input: Request | string, init?: RequestInit) => {
    const request = new Request(input, init);
    return new Promise((resolve, reject) => {
      init?.signal?.addEventListener('abort', () => reject(new Error('aborted')));
      Promise.resolve(request).then(handle).then(resolve, reject);
    });
  });
}

/** Lets promises, IndexedDB and messages between tabs run, none of which use the fake timers. */
export async function settle(): Promise<void> {
  for (let i = 0; i < 400; i++) await new Promise(setImmediate);
}

/** Advances the fake clock, and lets the work of each timer finish before the next one fires. */
export async function advance(ms: number): Promise<void> {
  const state = { done: false };
  await settle();
  setTimeout(() => (state.done = true), ms);
  while (!state.done) {
    vi.advanceTimersToNextTimer();
    await settle();
  }
}

/** The exclusive mode of the Web Locks API. */
export class FakeLocks {
  private readonly holders = new Map<string, { revoke(): void }>();
  private readonly waiters = new Set<() => void>();

  request(name: string, options: { signal?: AbortSignal; steal?: boolean }, work: () => Promise<void>) {
    return new Promise<void>((resolve, reject) => {
      const holder = { revoke: () => reject(new Error('stolen')) };
      const acquire = () => {
        if (this.holders.has(name) && !options.steal) return;
        this.waiters.delete(acquire);
        this.holders.get(name)?.revoke();
        this.holders.set(name, holder);
        void work().then(() => {
          resolve();
          if (this.holders.get(name) === holder) this.holders.delete(name);
          for (const waiter of [...this.waiters]) waiter();
        });
      };
      options.signal?.addEventListener('abort', () => this.waiters.delete(acquire) && reject(new Error('aborted')));
      this.waiters.add(acquire);
      queueMicrotask(() => this.waiters.has(acquire) && acquire());
    });
  }
}

let tabs: AbortController[] = [];

/** Returns the lifetime of a tab, which ends with the test at the latest. */
export function openTab(): AbortController {
  tabs.push(new AbortController());
  return tabs.at(-1)!;
}

/** Returns the options for the outbox of a team that has joined, in a hunt that was never restored. */
export function outboxOptions(owner: string, stopped: AbortSignal): OutboxOptions {
  return {
    hunt: 'h',
    team: 'red',
    owner,
    stopped,
    server: () => ({ session: 'joined', clues: [], timeline: [] }),
    isCurrent: () => true,
    verifySession: async () => true,
  };
}

let names = 0;

/** Returns a name that no other test uses. Tests share the database. */
export function uniqueName(): string {
  return `test-${names++}`;
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] });
  vi.stubGlobal('navigator', { locks: new FakeLocks() });
  reachable.set(undefined);
});

afterEach(async () => {
  for (const tab of tabs) tab.abort();
  tabs = [];
  await settle();
  vi.useRealTimers();
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
});
