/**
 * The service worker. It makes the player app and the team's files available offline, and leaves every other request,
 * including the API's, to the browser.
 */

import { keepMedia, serveMedia } from './media';
import { Shell } from './shell';

/** What a running player app asks the worker to keep. */
export interface Keep {
  hunt: string;
  /** The first run, whose page a scanned sheet opens. */
  series?: string;
  /** Paths relative to the root. */
  assets: string[];
  /** Ids of uploaded files. */
  media: string[];
}

// TypeScript's declarations for workers conflict with those for pages, so the few that are needed are repeated here.
type Extendable = { waitUntil(work: Promise<unknown>): void };
interface Events {
  install: Extendable;
  activate: Extendable;
  fetch: Extendable & { request: Request; respondWith(response: Promise<Response>): void };
  message: Extendable & { data: Keep };
}
declare const self: {
  registration: { scope: string };
  clients: { claim(): Promise<void>; matchAll(options: { includeUncontrolled: boolean }): Promise<unknown[]> };
  skipWaiting(): Promise<void>;
  addEventListener<K extends keyof Events>(type: K, listener: (event: Events[K]) => void): void;
};

const root = self.registration.scope;
const shell = new Shell(root);

// A new worker can take over running pages, because it serves any build.
self.addEventListener('install', (event) => event.waitUntil(self.skipWaiting()));
self.addEventListener('activate', (event) => event.waitUntil(self.clients.claim()));

self.addEventListener('fetch', (event) => {
  const { request } = event;
  if (request.method !== 'GET' || !request.url.startsWith(root)) return;
  const path = request.url.slice(root.length).replace(/[?#].*/, '');
  const [, app, rest] = /^(h\/[^/]+)(.*)$/.exec(path) ?? [];
  if (app && request.mode === 'navigate' && rest !== '/board') {
    event.respondWith(shell.navigate(root + app, (work) => event.waitUntil(work)));
  } else if (path.startsWith('assets/')) {
    event.respondWith(shell.asset(root + path));
  } else if (/^v1\/hunts\/[^/]+\/media\/[^/]+$/.test(path)) {
    event.respondWith(serveMedia(request));
  }
});

async function keepShell({ hunt, series, assets }: Keep): Promise<void> {
  await shell.keep(`${root}h/${hunt}`, assets);
  if (series) await shell.keep(`${root}h/${series}`, []);
  const running = await self.clients.matchAll({ includeUncontrolled: true });
  if (running.length === 1) await shell.prune(assets);
}

/** Lists of media are applied in order, so that an older list cannot delete the files of a newer one. */
let mediaQueue: Promise<unknown> = Promise.resolve();

self.addEventListener('message', (event) => {
  const { hunt, media } = event.data;
  mediaQueue = Promise.allSettled([mediaQueue.then(() => keepMedia(`${root}v1/hunts/${hunt}/media/`, media))]);
  // After a failure, the page repeats its message when it reconnects.
  event.waitUntil(Promise.allSettled([keepShell(event.data), mediaQueue]));
});
