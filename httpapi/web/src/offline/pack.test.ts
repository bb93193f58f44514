import { beforeEach, expect, test, vi } from 'vitest';
import type { GameState } from '../data/model';
import { Cell } from '../data/observable';
import { deletePack } from '../data/offline';
import { advance, htmlPage, json, networkError, openTab, problem, serve, settle, uniqueName } from '../data/testing';
import { withRange } from '../worker/range';
import { canStoreApp, storeApp } from './app';
import { PART_SIZE } from './download';
import type { Input } from './engine-protocol';
import { BLOCKED_WAIT, Pack } from './pack';
import { PackStorage } from './storage';

vi.mock('./app');
// An action unlocks the file that its key names.
vi.mock('./engine', () => ({
  EngineError: class extends Error {},
  startEngine: async () => ({
    evaluate: async ({ actions }: Input) => ({
      codeKeys: {},
      files: actions.map(({ key }) => ({ name: key, media: key, type: 'text/html' })),
    }),
    decryptFile: async (_: unknown, data: ArrayBuffer) => data,
    close() {},
  }),
}));

const SIZE = PART_SIZE + 10;
const content = Uint8Array.from({ length: SIZE }, (_, i) => i % 251);
const headers = { 'Content-Type': 'application/octet-stream' };

let hunt: string;
let files: string[];
let requests: string[];
let cache: Map<string, Response>;
let fault: ((name: string) => Response | undefined) | undefined;

beforeEach(() => {
  hunt = uniqueName();
  files = ['a', 'b'];
  requests = [];
  cache = new Map();
  fault = undefined;
  vi.mocked(canStoreApp).mockReturnValue(true);
  vi.mocked(storeApp).mockResolvedValue();
  vi.stubGlobal('caches', {
    delete: async () => cache.clear(),
    open: async () => ({
      match: async (url: string) => cache.get(url),
      put: async (url: string, response: Response) => cache.set(url, response),
      delete: async (url: string) => cache.delete(url),
      keys: async () => [...cache.keys()].map((url) => ({ url })),
    }),
  });
  serve((request) => {
    const name = request.url.split('/').at(-1)!;
    const range = request.headers.get('Range');
    requests.push(range ? `${name} ${range}` : name);
    const failure = fault?.(name);
    if (failure) return failure;
    if (name === 'checkpoint') return json({ pack: files.join() });
    if (name === 'pack')
      return json({ id: files.join(), data: '', files: files.map((name) => ({ name, size: SIZE })) });
    if (name === 'receipt') return new Response(null, { status: 204 });
    return withRange(new Response(content, { headers }), range);
  });
});

async function open(owner = 'red') {
  const tab = openTab();
  const state = { hunt: { id: hunt, map: { image: 'map' } }, team: { id: 'red' }, clues: [], rounds: [], timeline: [] };
  const server = new Cell(state as unknown as GameState);
  const pack = new Pack({ owner, server, entries: () => [], accepts: async () => true, stopped: tab.signal });
  pack.refresh();
  await settle();
  return { pack, tab };
}

const readable = () => [...cache.keys()].map((url) => url.split('/').at(-1));
const encrypted = async () => [...(await new PackStorage(hunt, openTab().signal).sizes()).keys()];

test('the browser is asked to keep a downloaded pack', async () => {
  const persist = vi.fn<() => Promise<boolean>>(async () => true);
  vi.stubGlobal('navigator', { storage: { persist, persisted: async () => persist.mock.calls.length > 0 } });

  const { pack } = await open();

  expect(pack.status.get()).toMatchObject({ state: 'ready', persistent: true });
});

test('a download continues after a restart, and a file is readable only once it is unlocked', async () => {
  fault = (name) => (name === 'b' ? new Response(content.slice(0, PART_SIZE), { headers }) : undefined);
  const first = await open();
  expect(first.pack.status.get()).toEqual({ state: 'files', done: SIZE + PART_SIZE, total: 3 * SIZE });
  expect(requests).not.toContain('receipt');
  first.tab.abort();

  fault = undefined;
  requests = [];
  (await open()).tab.abort();
  expect(requests.filter((name) => !/^map|checkpoint/.test(name))).toEqual([`b bytes=${PART_SIZE}-`, 'receipt']);

  fault = networkError;
  const { pack } = await open();
  expect(pack.status.get()).toMatchObject({ state: 'ready', size: 3 * SIZE });
  expect(readable()).toEqual(['map']);
  await pack.evaluate(pack.base.get()!, [{ key: 'b', at: 0, guess: {} }]);
  expect(readable()).toEqual(['map', 'b']);
  const copy = [...cache.values()][1]!;
  expect(Buffer.from(await copy.arrayBuffer()).equals(content)).toBe(true);
  expect(copy.headers.get('Content-Type')).toBe('application/octet-stream');
});

test('a new version takes over only when it is complete, and keeps unchanged files', async () => {
  const { pack } = await open();
  files = ['b', 'c'];
  requests = [];
  fault = (name) => (name === 'c' ? htmlPage(200) : undefined);
  pack.refresh();
  await advance(600);
  expect([pack.status.get().state, pack.base.get()?.pack.id, await encrypted()]).toEqual(['files', 'a,b', ['a', 'b']]);
  fault = undefined;
  await advance(1000);
  expect([pack.status.get().state, pack.base.get()?.pack.id, await encrypted()]).toEqual(['ready', 'b,c', ['b', 'c']]);
  expect([...new Set(requests)]).toEqual(['checkpoint', 'pack', 'c bytes=0-', 'receipt']);
});

test('a tab takes over the newer pack of another', async () => {
  const first = await open();
  await advance(1000);
  files = ['c'];
  await open();
  fault = networkError;
  await first.pack.restore();
  await settle();
  expect([first.pack.base.get()?.pack.id, await encrypted()]).toEqual(['c', ['c']]);
});

test.each([429, 503])('the wait of a %i is kept', async (status) => {
  fault = () => problem(status, 'overloaded', { retry_after_ms: 9000 });
  const { pack } = await open();
  fault = undefined;
  pack.refresh();
  await advance(8999);
  expect(requests).toHaveLength(1);
  await advance(1000);
  expect(pack.status.get().state).toBe('ready');
});

test('full storage is reported until there is room', async () => {
  let quota = 4 * SIZE;
  vi.stubGlobal('navigator', { storage: { estimate: async () => ({ quota }) } });
  const { pack } = await open();
  expect(pack.status.get()).toEqual({ state: 'blocked', obstacle: 'storage' });
  quota = 5 * SIZE;
  await advance(BLOCKED_WAIT + 1);
  expect(pack.status.get().state).toBe('ready');
});

test('a phone is not ready without the app, but can play on plain HTTP', async () => {
  vi.mocked(storeApp).mockRejectedValue(new Error('TypeError'));
  expect((await open()).pack.status.get().state).toBe('files');
  vi.mocked(canStoreApp).mockReturnValue(false);
  const { pack } = await open();
  expect(pack.status.get()).toEqual({ state: 'blocked', obstacle: 'insecure' });
  expect(pack.base.get()).toBeDefined();
  expect(requests).not.toContain('receipt');
});

test.each(['leaving', 'another owner'])('nothing is left after %s', async (cause) => {
  (await open()).tab.abort();
  fault = networkError;
  if (cause === 'leaving') await deletePack(hunt);
  const { pack } = await open(cause === 'leaving' ? 'red' : 'blue');
  expect([pack.base.get(), readable(), await encrypted()]).toEqual([undefined, [], []]);
});
