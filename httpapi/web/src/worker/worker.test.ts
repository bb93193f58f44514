import { createHash } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { keepMedia, MAX_FILE, serveMedia } from './media';
import { packCache } from './pack';
import { withRange } from './range';
import { NAVIGATION_TIMEOUT, Shell } from './shell';

const root = 'https://example.org/games/';
const app = `${root}h/city`;

class FakeCache {
  readonly entries = new Map<string, Response>();
  match = async (url: string) => this.entries.get(url)?.clone();
  matchAll = async () => [...this.entries.values()].map((response) => response.clone());
  put = async (url: string, response: Response) => void this.entries.set(url, response);
  delete = async (url: string) => this.entries.delete(url);
  keys = async () => [...this.entries.keys()].map((url) => ({ url }));
}

let stored: Map<string, FakeCache>;
let network: (path: string) => Response | Promise<Response>;

beforeEach(() => {
  stored = new Map();
  vi.stubGlobal('caches', {
    open: async (name: string) => stored.get(name) ?? stored.set(name, new FakeCache()).get(name),
    has: async (name: string) => stored.has(name),
    match: async (url: string, { cacheName }: { cacheName: string }) => stored.get(cacheName)?.match(url),
  });
  vi.stubGlobal('fetch', async (input: string | Request) => network(new Request(input).url.slice(root.length)));
});

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

const offline = () => Promise.reject(new TypeError('offline'));
const missing = () => new Response(null, { status: 404 });
const storedPaths = () => [...stored.values()].flatMap((c) => [...c.entries.keys()].map((u) => u.slice(root.length)));

describe('the shell', () => {
  const assets = (build: string) => [`assets/main-${build}.js`, `assets/map-${build}.js`];
  const page = (build: string) => `<meta name="cairn-assets" content="${assets(build).join(' ')}" />`;
  const node = (build: string) => (path: string) =>
    path === 'h/city' ? new Response(page(build)) : assets(build).includes(path) ? new Response(path) : missing();

  let shell: Shell;
  const navigate = async () => (await shell.navigate(app, () => {})).text();

  beforeEach(async () => {
    [shell, network] = [new Shell(root), node('old')];
    await shell.keep(app, assets('old'));
  });

  test.each<[string, typeof network]>([
    ['no network', offline],
    ["a proxy's error", () => new Response('Bad gateway', { status: 502 })],
    ['a captive portal', () => new Response('Sign in')],
    ['a new page whose files are missing', (path) => node(path === 'h/city' ? 'new' : 'old')(path)],
  ])('starts from the stored copy with %s', async (_, failure) => {
    network = failure;
    expect(await navigate()).toBe(page('old'));
    network = offline;
    expect(await navigate()).toBe(page('old'));
    expect(await (await shell.asset(`${root}assets/map-old.js`)).text()).toBe('assets/map-old.js');
  });

  test('keeps the page of a reload that overtakes the first download', async () => {
    stored.clear();
    let resume: ((response: Response) => void) | undefined;
    network = (path) => (path.includes('map') ? new Promise((resolve) => (resume = resolve)) : node('old')(path));
    const first = shell.keep(app, []);
    await vi.waitUntil(() => resume);

    network = node('new');
    const work: Promise<unknown>[] = [];
    await shell.navigate(app, (promise) => work.push(promise));
    await Promise.all(work);
    resume!(new Response());
    await first;

    network = offline;
    expect(await navigate()).toBe(page('new'));
  });

  test('stores the engine only for a hunt with a pack, and then no page without its engine', async () => {
    const withEngine = (build: string) => `${page(build)}<meta name="cairn-offline-assets" content="${build}.wasm" />`;
    const serving = (build: string, engine: string) => (path: string) =>
      path === 'h/city' ? new Response(withEngine(build)) : path === engine ? new Response() : node(build)(path);
    network = serving('old', 'old.wasm');
    await navigate();
    expect(storedPaths()).not.toContain('old.wasm');

    await caches.open(packCache(app));
    network = offline;
    await expect(shell.complete(app, [])).rejects.toThrow('offline');
    network = serving('old', 'old.wasm');
    await shell.complete(app, []);
    network = serving('new', 'old.wasm');
    expect(await navigate()).toBe(withEngine('old'));
    await shell.prune([]);
    expect(storedPaths()).toContain('old.wasm');
  });

  test('does not wait long for a weak signal', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    network = () => new Promise(() => {});
    const loading = navigate();
    await vi.advanceTimersByTimeAsync(NAVIGATION_TIMEOUT);
    expect(await loading).toBe(page('old'));
  });

  test('updates through nodes of different builds, and keeps the old files while they run', async () => {
    let requests = 0;
    network = (path) => node(requests++ % 3 === 0 ? 'new' : 'old')(path);
    expect(await navigate()).toBe(page('new'));
    await shell.prune(assets('old'));
    expect(storedPaths().sort()).toEqual([...assets('old'), ...assets('new'), 'h/city'].sort());
    await shell.prune(assets('new'));
    expect(storedPaths().sort()).toEqual([...assets('new'), 'h/city']);
  });
});

test('media: exactly the listed files that fit and have their hash are kept, and served in ranges', async () => {
  const directory = `${root}v1/hunts/city/media/`;
  const idOf = (content: string) => createHash('sha256').update(content).digest('hex');
  const map = idOf('0123456789');
  const responses = {
    [idOf('old')]: new Response('old'),
    [idOf('huge')]: new Response('huge', { headers: { 'Content-Length': `${MAX_FILE + 1}` } }),
    [idOf('locked')]: missing(),
    [idOf('picture')]: new Response('<h1>Sign in to the Wi-Fi</h1>'),
    [map]: new Response('0123456789'),
  };
  network = (path) => responses[path.slice(-64)]!;
  await keepMedia(directory, [idOf('old')]);
  expect(storedPaths()).toHaveLength(1);
  await keepMedia(directory, [...['huge', 'locked', 'picture'].map(idOf), map]);
  expect(storedPaths()).toEqual([`v1/hunts/city/media/${map}`]);
  network = offline;
  const response = await serveMedia(new Request(`${directory}${map}`, { headers: { Range: 'bytes=2-3' } }), app);
  expect([response.status, await response.text()]).toEqual([206, '23']);
});

test.each([
  ['bytes=0-3', 206, '0123', 'bytes 0-3/10'],
  ['bytes=7-', 206, '789', 'bytes 7-9/10'],
  ['bytes=-2', 206, '89', 'bytes 8-9/10'],
  ['bytes=0-16383', 206, '0123456789', 'bytes 0-9/10'],
  ['bytes=10-', 416, '', 'bytes */10'],
  ['bytes=0-1,4-5', 200, '0123456789', null],
  [null, 200, '0123456789', null],
])('the range %s gets %i', async (range, status, body, contentRange) => {
  const response = await withRange(new Response('0123456789'), range);
  expect([response.status, await response.text(), response.headers.get('Content-Range')]).toEqual([
    status,
    body,
    contentRange,
  ]);
});
