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
  /** The further files of offline play. They are stored only if the message has a port, which receives Reports. */
  offlineAssets?: string[];
  /** Ids of uploaded files. If absent, the stored ones stay. */
  media?: string[];
}

/** Progress in files, and finally the outcome, with the name of the error if the app could not be stored. */
export type Report = { done: number; total: number } | { error: string | undefined };

// TypeScript's declarations for workers conflict with those for pages, so the few that are needed are repeated here.
type Extendable = { waitUntil(work: Promise<unknown>): void };
interface Events {
  install: Extendable;
  activate: Extendable;
  fetch: Extendable & { request: Request; respondWith(response: Promise<Response>): void };
  message: Extendable & { data: Keep; ports: MessagePort[] };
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
  const [, hunt] = /^v1\/hunts\/([^/]+)\/(?:media|brand)\/[^/]+$/.exec(path) ?? [];
  if (app && request.mode === 'navigate' && rest !== '/board') {
    event.respondWith(shell.navigate(root + app, (work) => event.waitUntil(work)));
  } else if (path.startsWith('assets/')) {
    event.respondWith(shell.asset(root + path));
  } else if (hunt) {
    event.respondWith(serveMedia(request, `${root}h/${hunt}`));
  }
});

async function keepShell({ hunt, series, assets, offlineAssets = [] }: Keep): Promise<void> {
  await shell.keep(`${root}h/${hunt}`, assets);
  if (series) await shell.keep(`${root}h/${series}`, []);
  const running = await self.clients.matchAll({ includeUncontrolled: true });
  if (running.length === 1) await shell.prune([...assets, ...offlineAssets]);
}

/** Stores all that a start without a network needs. */
async function prepare({ hunt, series, assets, offlineAssets = [] }: Keep, report: (report: Report) => void) {
  try {
    // After a forced reload, the page has no worker to serve its files.
    await self.clients.claim();
    await shell.complete(`${root}h/${hunt}`, [...offlineAssets, ...assets], (done, total) => report({ done, total }));
    if (series) await shell.keep(`${root}h/${series}`, []);
    report({ error: undefined });
  } catch (error) {
    report({ error: (error as Error).name });
  }
}

/** Lists of media are applied in order, so that an older list cannot delete the files of a newer one. */
let mediaQueue: Promise<unknown> = Promise.resolve();

self.addEventListener('message', (event) => {
  const { hunt, media } = event.data;
  mediaQueue = Promise.allSettled([mediaQueue.then(() => media && keepMedia(`${root}v1/hunts/${hunt}/media/`, media))]);
  const [port] = event.ports;
  const work = port ? prepare(event.data, (report) => port.postMessage(report)) : keepShell(event.data);
  // After a failure, the page repeats its message when it reconnects.
  event.waitUntil(Promise.allSettled([work, mediaQueue]));
});
