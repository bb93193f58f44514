/** The runs of a hunt share their sheets, which link to the first run. This finds the run that such a link means. */

import { api, body } from './api';
import type { Hunt, Schemas } from './model';
import { huntId, huntPath } from './page';

/** Followed by the id of a series, it is the key of the run that this browser joined last. */
const LAST_RUN = `cairn last run ${huntPath('')}`;

/** Followed by the id of a series, it marks a lesson. Each class has its own address, and shares only the stations. */
const LESSON = `cairn lesson ${huntPath('')}`;

/** Without storage, a sheet leads to the newest open run. */
function withStorage<T>(access: (storage: Storage) => T): T | undefined {
  try {
    return access(localStorage);
  } catch {
    return undefined;
  }
}

export function rememberRun({ id, series, occasion }: Hunt): void {
  if (series && occasion === 'lesson') withStorage((storage) => storage.setItem(LESSON + series, 'true'));
  withStorage((storage) => (series ? storage.setItem(LAST_RUN + series, id) : storage.removeItem(LAST_RUN + id)));
}

/** Returns the run of a series that this browser joined last, unless that is the first run. */
export function lastRun(series: string): string | undefined {
  return withStorage((storage) => storage.getItem(LAST_RUN + series)) ?? undefined;
}

/** Reports whether the page's address is meant for only one class of a lesson. */
function isOfOneClass(series: string): boolean {
  return !/\/c\/?$/.test(location.pathname) && !!withStorage((storage) => storage.getItem(LESSON + series));
}

/** Stops leading sheets to the page's run. It returns the series if they did. */
export function forgetRun(): string | undefined {
  return withStorage((storage) => {
    const key = Object.keys(storage).find((key) => key.startsWith(LAST_RUN) && storage.getItem(key) === huntId);
    if (key) storage.removeItem(key);
    const series = key?.slice(LAST_RUN.length);
    return series && !isOfOneClass(series) ? series : undefined;
  });
}

/** Opens a run at the page's own path and fragment, or at another. */
export function openRun(
  id: string,
  path = location.pathname.slice(huntPath().length) + location.search + location.hash,
) {
  location.replace(huntPath(id) + path);
}

/** Leaves the page of a sheet or poster for the run that was joined last, and reports whether it did. It works offline. */
export function followLastRun(): boolean {
  const printed = /^(\/c)?\/?$/.test(location.pathname.slice(huntPath().length));
  const run = printed && !isOfOneClass(huntId) && lastRun(huntId);
  if (run) openRun(run);
  return !!run;
}

/** Returns the run of a join code, or else the newest open one. It is undefined if that is the page's, or unknown. */
export async function findOtherRun(codes: Schemas['RunSearch'] = {}, hunt = huntId): Promise<string | undefined> {
  const request = api.POST('/v1/hunts/{hunt}/runs:find', { params: { path: { hunt } }, body: codes });
  const found = await body(request).catch(() => undefined);
  return found?.hunt === huntId ? undefined : found?.hunt;
}
