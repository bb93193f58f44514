/**
 * Sends requests before the code that needs their responses has loaded. This module is part of a page's first, small
 * script, so it must import little; see build/first-screen.ts.
 */

import { addCredentials } from './credentials';
import { preferredLanguages } from './page';

/** A response, with the local times at which its request was sent and its headers were received. */
interface Exchange {
  response: Response;
  sent: number;
  received: number;
}

interface Prefetched {
  request: Request;
  abort: AbortController;
  /** Undefined if the request has failed. */
  result: Promise<Exchange | undefined>;
}

const prefetched: Prefetched[] = [];

async function fetchTimed(request: Request, signal: AbortSignal): Promise<Exchange> {
  addCredentials(request.headers);
  request.headers.set('Accept-Language', preferredLanguages.join());
  const sent = Date.now();
  const response = await fetch(request, { signal, redirect: 'error', cache: 'no-store' });
  return { response, sent, received: Date.now() };
}

/** Sends a request that changes nothing. Call it in the order in which the page will make its first requests. */
export function prefetch(request: Request): void {
  const abort = new AbortController();
  prefetched.push({ request, abort, result: fetchTimed(request.clone(), abort.signal).catch(() => undefined) });
}

async function areEqual(a: Request, b: Request): Promise<boolean> {
  return a.method === b.method && a.url === b.url && (await a.clone().text()) === (await b.clone().text());
}

/** Sends a request to the API, or uses its prefetched response. It rejects as fetch does. */
export async function exchange(request: Request, signal: AbortSignal): Promise<Exchange> {
  const next = prefetched.shift();
  if (next && (await areEqual(next.request, request))) {
    signal.addEventListener('abort', () => next.abort.abort());
    const result = await next.result;
    if (result) return result;
  }

  // The page has taken another path, for example because the phone has a team. It may now change what the remaining
  // responses describe.
  prefetched.length = 0;
  return fetchTimed(request, signal);
}
