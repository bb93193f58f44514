/** The offline copy of the files that a team has unlocked. */

import { packCache } from './pack';
import { withRange } from './range';

/** Files beyond these limits, in bytes, are available online only. They bound the use of a player's mobile data. */
export const MAX_FILE = 32 << 20;
export const MAX_HUNT = 128 << 20;

/** Each hunt has a cache, named after the directory of its files. */
function cacheName(directory: string): string {
  return `cairn media ${directory}`;
}

function size(response: Response): number {
  return Number(response.headers.get('Content-Length') ?? 0);
}

/** A file's id is its SHA-256. A proxy or a captive portal may send its own page with status 200. */
async function hasHash(response: Response, id: string): Promise<boolean> {
  const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', await response.clone().arrayBuffer()));
  return Array.from(hash, (byte) => byte.toString(16).padStart(2, '0')).join('') === id;
}

/** Answers a request for a file from the cache, from the pack of the app at a URL, or from the network. */
export async function serveMedia(request: Request, app: string): Promise<Response> {
  const find = (cacheName: string) =>
    caches.match(request.url, { cacheName, ignoreVary: true, ignoreSearch: true }).catch(() => undefined);
  const stored = (await find(cacheName(new URL('.', request.url).href))) ?? (await find(packCache(app)));
  return stored ? withRange(stored, request.headers.get('Range')) : fetch(request);
}

/** Makes a hunt's cache hold these files and no others. Those that cannot be fetched are left for the next call. */
export async function keepMedia(directory: string, ids: string[]): Promise<void> {
  const cache = await caches.open(cacheName(directory));
  const urls = new Set(ids.map((id) => directory + id));
  for (const { url } of await cache.keys()) if (!urls.has(url)) await cache.delete(url, { ignoreVary: true });

  let total = 0;
  for (const url of urls) {
    try {
      const stored = await cache.match(url, { ignoreVary: true });
      const response = stored ?? (await fetch(url, { redirect: 'error' }));
      const fits = size(response) <= Math.min(MAX_FILE, MAX_HUNT - total);
      if (stored || (response.status === 200 && fits && (await hasHash(response, url.slice(directory.length))))) {
        total += size(response);
        if (!stored) await cache.put(url, response);
      } else {
        await response.body?.cancel();
      }
    } catch {
      // The network failed or the storage is full.
    }
  }
}
