/** The page's side of the service worker, which exists only in a secure context. */

import type { Keep } from '../worker/sw';
import { baseUrl } from './api';
import type { GameState } from './model';
import { assets, huntId, offlineAssets, prefix } from './page';
import { withDatabase } from './storage';

/** Returns the ids of the uploaded files that a state refers to, those that matter most for play first. */
export function mediaOf({ hunt, clues, rounds, intro, ending }: GameState): string[] {
  const texts = [
    ...clues.flatMap((clue) => [clue.prompt, ...clue.hints.map((hint) => hint.text), clue.solution]),
    ...clues.flatMap((clue) => [clue.directions, clue.after]),
    intro,
    ending,
    ...rounds.map((round) => round.description),
    hunt?.description,
  ];
  const ids = [
    ...texts.flatMap((text) => text?.match(/media:[0-9a-f]{64}/g) ?? []).map((link) => link.slice('media:'.length)),
    ...clues.flatMap((clue) => clue.choices?.map((choice) => choice.image) ?? []),
    hunt?.map?.image,
    hunt?.map?.pmtiles,
    ...clues.flatMap((clue) => clue.files?.map((file) => file.media) ?? []),
  ];
  return [...new Set(ids.filter((id) => id !== undefined))];
}

export function hasWorker(): boolean {
  return !!globalThis.navigator?.serviceWorker?.controller;
}

let registered: Promise<ServiceWorkerRegistration> | undefined;

/** Asks the service worker to keep the app and exactly these uploaded files. A port receives its progress. */
export function keepOffline(media: string[] | undefined, series?: string, ports: MessagePort[] = []): void {
  const workers = globalThis.navigator?.serviceWorker;
  if (!workers) return;
  registered ??= workers.register(`${prefix}/sw.js`).then(() => workers.ready);
  const message: Keep = { hunt: huntId, assets, offlineAssets, media, series };
  registered.then(({ active }) => active?.postMessage(message, ports)).catch(() => (registered = undefined));
}

/** The name of the cache of a pack's readable files, and the first element of its keys in the database. */
export function packName(hunt: string): string {
  return `cairn pack ${baseUrl}/h/${hunt}`;
}

/** Deletes a hunt's pack with its keys and files. It never rejects. */
export async function deletePack(hunt: string): Promise<void> {
  const name = packName(hunt);
  await Promise.allSettled([
    withDatabase((db) => db.delete('state', IDBKeyRange.bound([name], [name, []]))),
    globalThis.caches?.delete(name),
  ]);
}
