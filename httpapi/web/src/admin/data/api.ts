/**
 * The REST API with the staff cookie. A call that fails rejects with an ApiError. A call that would change recorded
 * results first asks the user, and may reject with Canceled.
 */

import createClient from 'openapi-fetch';
import { ApiError, asApiError, baseUrl, REQUEST_TIMEOUT, send } from '../../data/api';
import { addCredentials } from '../../data/credentials';
import type { Problem } from '../../data/model';
import { Cell } from '../../data/observable';
import type { paths } from '../../data/schema';
import { language } from '../../i18n';
import { withConfirmation } from './confirmation';

type Query = Record<string, string | number | boolean | undefined>;

/** The timeout of uploads and other long requests, in milliseconds. */
export const LONG_TIMEOUT = 600_000;

/** Counts the responses with status 401. */
export const rejections = new Cell(0);

/** Returns the URL of a path such as /v1/hunts. It selects the staff cookie, since the browser may also be in a team. */
export function apiUrl(path: string, query: Query = {}): string {
  const pairs = Object.entries({ ...query, session: 'staff' }).filter(([, value]) => value !== undefined);
  return `${baseUrl}${path}?${new URLSearchParams(pairs as string[][])}`;
}

export function mediaUrl(hunt: string, id: string): string {
  return apiUrl(`/v1/hunts/${hunt}/media/${encodeURIComponent(id)}`);
}

/** A change got no response, so it may have been saved. */
export class Unconfirmed extends ApiError {}

/** The paths that take a POST, but change no hunt: signing in, previews and checks. */
const NO_CHANGE = /\/v1\/(session|hunts:|imports|team-imports)|\/results\/preview/;

function fail(cause: unknown, url: string, method = 'GET'): never {
  const error = asApiError(cause);
  if (error.code === 'offline' && method !== 'GET' && !NO_CHANGE.test(url)) throw new Unconfirmed(error.problem);
  if (error.code === 'unauthenticated') rejections.set(rejections.get() + 1);
  throw error;
}

/** The URLs of the deletions whose outcome is unknown. */
const doubtfulDeletions = new Set<string>();

/** Sends a DELETE. If it repeats one whose response was lost, finding nothing means that the first has succeeded. */
async function remove(url: string, sending: Promise<Response>): Promise<Response> {
  const isRepeated = doubtfulDeletions.delete(url);
  try {
    return await sending;
  } catch (cause) {
    if (cause instanceof ApiError && cause.transient) doubtfulDeletions.add(url);
    if (isRepeated && asApiError(cause).code === 'not_found') return new Response('{}');
    throw cause;
  }
}

/** Asks the server for its warnings, findings and errors in the console's language. */
export const languageHeader = ['Cairn-Language', language] as const;

/** The parameters that a node of version 2.1 would ignore, with another result. */
const ADDED_PARAMS = /[?&]revoke=true|\/v1\/hunts\?(.*&)?teams=|\/results\?(.*&)?(type|division)=/;

/** Makes such a node reject a request with one of them, as it does for a timeout that it cannot read. */
function excludeOldNodes(url: string, headers: Headers): void {
  if (ADDED_PARAMS.test(url)) headers.set('Cairn-Timeout', `${headers.get('Cairn-Timeout') ?? '10s'};since=2.2`);
}

/** Returns the option that gives one request another timeout, in milliseconds. */
export function withTimeout(timeout: number) {
  return {
    fetch(request: Request) {
      request.headers.set(...languageHeader);
      const { method, signal } = request;
      const copy = request.clone(); // a body can be read only once
      const failed = (cause: unknown) => fail(cause, request.url, method);
      function sendOnce(attempt: Request) {
        excludeOldNodes(attempt.url, attempt.headers);
        return send(attempt, timeout).catch(failed);
      }

      const sending = withConfirmation(request.url, async (url) => {
        if (url === request.url) return sendOnce(request);
        const body = (await copy.clone().text()) || undefined;
        return sendOnce(new Request(url, { method, headers: copy.headers, signal, body }));
      });
      return method === 'DELETE' ? remove(request.url, sending) : sending;
    },
  };
}

/** The typed client, for JSON bodies. */
export const api = createClient<paths, 'application/json'>({
  baseUrl,
  querySerializer: (query) => new URL(apiUrl('', query as Query)).search,
  ...withTimeout(REQUEST_TIMEOUT),
});

/** Sends a request whose body or response is not JSON, such as a file or NDJSON. It has no timeout. */
export function request(path: string, { query, ...init }: RequestInit & { query?: Query } = {}) {
  return withConfirmation(apiUrl(path, query), (url) => fetchAny(url, init));
}

/** Like request, for a whole URL. It asks for no confirmation. */
export async function fetchAny(url: string, init: RequestInit = {}): Promise<Response> {
  try {
    const headers = addCredentials(new Headers(init.headers));
    headers.set(...languageHeader);
    excludeOldNodes(url, headers);
    const response = await fetch(url, { redirect: 'error', cache: 'no-store', ...init, headers });
    if (response.ok) return response;
    const fromNode = response.headers.get('Content-Type')?.startsWith('application/problem+json');
    if (fromNode) throw new ApiError((await response.json()) as Problem);
    if (response.status !== 413) throw new Error(response.statusText);
    throw new ApiError({ type: 'about:blank', title: 'Too large', status: 413, code: 'too_large' });
  } catch (cause) {
    return fail(cause, url, init.method);
  }
}

/** Offers data to the user as a file. */
export function saveFile(name: string, data: Blob): void {
  const link = Object.assign(document.createElement('a'), { href: URL.createObjectURL(data), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
