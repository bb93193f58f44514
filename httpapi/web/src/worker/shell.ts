/**
 * The offline copy of the player app. The worker knows no build: each page lists its own files, whose names contain
 * their hashes. Invariant: a page is stored only after every file that it lists. Those for offline play count
 * only if the hunt has a pack.
 */

import { packCache } from './pack';

/** How long a navigation waits for the network if a stored page exists, in milliseconds. */
export const NAVIGATION_TIMEOUT = 3000;

/** During an upgrade only some nodes have a file, so a request is repeated to reach another one. */
const ASSET_ATTEMPTS = 6;

/** Returns the files that a page lists, relative to the root. It returns none for any other document. */
function listedAssets(html: string, offlinePlay: boolean): string[] {
  const lists = [...html.matchAll(/<meta name="cairn-(offline-)?assets" content="([^"]+)"/g)];
  return lists.flatMap(([, offline, names]) => (offline && !offlinePlay ? [] : names!.split(' ')));
}

/** Called before a file is fetched, with numbers of files. */
type Progress = (done: number, total: number) => void;

export class Shell {
  /** The number of updates in progress. */
  private updates = 0;
  /** Updates are numbered as they start, so that a slow one cannot replace the page of a later one. */
  private lastStarted = 0;
  private readonly lastStored = new Map<string, number>();

  /** The root is the absolute URL of the worker's scope. */
  constructor(private readonly root: string) {}

  private open(kind: 'pages' | 'assets'): Promise<Cache> {
    return caches.open(`cairn ${kind} ${this.root}`);
  }

  /** Returns a file from the cache or the network. */
  async asset(url: string): Promise<Response> {
    const stored = await this.match('assets', url);
    if (stored) return stored;
    for (let attempt = 1; ; attempt++) {
      const response = await fetch(url);
      if (response.ok || attempt === ASSET_ATTEMPTS) return response;
    }
  }

  /**
   * Answers a navigation within the app at a URL. The server's page is preferred, because it has the current build and
   * policy. The stored one is used if that page or its files do not arrive in time.
   */
  async navigate(app: string, background: (work: Promise<unknown>) => void): Promise<Response> {
    const updating = this.updates > 0;
    const stored = await this.match('pages', app);
    if (!stored) {
      // The page that is about to be stored may be in the language that the player has just left.
      if (updating) background(this.update(app).catch(() => {}));
      return fetch(app);
    }
    const fresh = this.update(app).catch(() => stored);
    background(fresh);
    return Promise.race([fresh, new Promise<Response>((resolve) => setTimeout(resolve, NAVIGATION_TIMEOUT, stored))]);
  }

  /** Stores the files of a running page, which may be of another build than the server's, and the page if it is missing. */
  async keep(app: string, assets: string[]): Promise<void> {
    await Promise.all([this.store(assets), this.match('pages', app).then((stored) => stored ?? this.update(app))]);
  }

  /** Like keep, but it resolves only if the stored page has all of its files, including those for offline play. */
  async complete(app: string, assets: string[], progress?: Progress): Promise<void> {
    await this.store(assets, progress);
    const page = (await this.match('pages', app)) ?? (await this.update(app));
    // No node may have the build of an old page any longer.
    await this.store(listedAssets(await page.text(), true)).catch(() => this.update(app));
  }

  /** Fetches and stores the server's page with its files, and returns it. */
  async update(app: string): Promise<Response> {
    this.updates++;
    const number = ++this.lastStarted;
    try {
      const response = await fetch(app, { redirect: 'error' });
      const assets = listedAssets(await response.clone().text(), await caches.has(packCache(app)));
      if (!response.ok || assets.length === 0) throw new Error(`${app} is not the player app`);
      await this.store(assets);
      const pages = await this.open('pages');
      if (number > (this.lastStored.get(app) ?? 0)) {
        this.lastStored.set(app, number);
        await pages.put(app, response.clone());
      }
      return response;
    } finally {
      this.updates--;
    }
  }

  /** Deletes the files that neither a stored page nor the running one lists. No other page may be running. */
  async prune(running: string[]): Promise<void> {
    if (this.updates > 0) return;
    const [pages, assets] = await Promise.all([this.open('pages'), this.open('assets')]);
    const candidates = await assets.keys();
    const lists = await Promise.all(
      (await pages.matchAll()).map(async (page) => listedAssets(await page.text(), true)),
    );
    const needed = new Set([running, ...lists].flat().map((name) => this.root + name));
    await Promise.all(candidates.filter(({ url }) => !needed.has(url)).map(({ url }) => assets.delete(url)));
  }

  private async store(names: string[], progress?: Progress): Promise<void> {
    const cache = await this.open('assets');
    const add = async (url: string, index: number) => {
      if (await cache.match(url, { ignoreVary: true })) return;
      progress?.(index, names.length);
      const response = await this.asset(url);
      if (!response.ok || response.headers.get('Content-Type')?.startsWith('text/html')) throw new Error(`no ${url}`);
      await cache.put(url, response);
    };
    // One file at a time leaves a slow link usable for guesses.
    for (const [index, name] of names.entries()) await add(this.root + name, index);
  }

  /** A cache that fails counts as empty, so that the app still loads from the network. */
  private match(kind: 'pages' | 'assets', url: string): Promise<Response | undefined> {
    return this.open(kind)
      .then((cache) => cache.match(url, { ignoreVary: true }))
      .catch(() => undefined);
  }
}
