/** The typed client of the REST API. Pages authenticate with their cookie; see also credentials.ts. */

import createClient from 'openapi-fetch';
import type { Problem } from './model';
import { Cell } from './observable';
import { huntId, prefix } from './page';
import { exchange } from './prefetch';
import type { paths } from './schema';
import { parseDuration, serverClock } from './time';

/** Longer than the server's own timeout of 10 s, so that the server's error arrives first. */
export const REQUEST_TIMEOUT = 15_000;

export const baseUrl = (globalThis.location?.origin ?? 'http://localhost') + prefix;

/** Whether the last attempt to reach a node succeeded. It is undefined before the first. */
export const reachable = new Cell<boolean | undefined>(undefined);

/** The codes that may mean that the session has ended, or has become another team's. */
export const SESSION_ERRORS = ['unauthenticated', 'forbidden', 'not_found'];

/** A failed request. Its code is one of the API's, or "offline" if no response came from a Cairn node. */
export class ApiError extends Error {
  constructor(readonly problem: Problem) {
    super(problem.detail ?? problem.title);
  }

  get code(): string {
    return this.problem.code;
  }

  /** Whether the same request may succeed later without any change by the user. */
  get transient(): boolean {
    return this.code === 'offline' || this.problem.status === 429 || this.problem.status >= 500;
  }
}

/** Returns any thrown value as an ApiError. */
export function asApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  return new ApiError({ type: 'about:blank', title: 'The server is unreachable', status: 0, code: 'offline' });
}

/**
 * Deletes the cookie by which a load balancer chooses the node for the page's hunt, after a timeout. A frozen node
 * still accepts connections, so nginx would send every retry to it. The node that responds next sets the cookie again.
 */
export function forgetNode(): void {
  setNodeCookie('', 'Max-Age=0');
}

/** Sets that cookie to a value that a socket has advised, as a node's response would. */
export function preferNode(value: string): void {
  setNodeCookie(value, `Max-Age=86400; SameSite=Lax${baseUrl.startsWith('https:') ? '; Secure' : ''}`);
}

function setNodeCookie(value: string, attributes: string): void {
  if (globalThis.document) document.cookie = `cairn_node=${value}; Path=${prefix}/v1/hunts/${huntId}; ${attributes}`;
}

/**
 * Sends a request and reads the whole response. Proxies and captive portals respond with their own pages, under any
 * status, so a response that is not in the API's format counts as no response.
 */
export async function send(request: Request, timeout: number): Promise<Response> {
  const abort = new AbortController();
  const timer = setTimeout(() => {
    abort.abort();
    forgetNode();
  }, timeout);
  request.signal.addEventListener('abort', () => abort.abort());
  try {
    const { response, sent, received } = await exchange(request, abort.signal);
    if (response.status === 204) return response;
    if (response.status === 413 && !response.headers.get('Content-Type')?.includes('problem')) {
      // A proxy's limit would reject every retry.
      throw new ApiError({ type: 'about:blank', title: 'Too large', status: 413, code: 'too_large' });
    }
    const type = response.headers.get('Content-Type') ?? '';
    if (!type.startsWith(response.ok ? 'application/json' : 'application/problem+json')) throw new Error(type);
    const text = await response.text();
    const body = JSON.parse(text) as Problem;
    if (!response.ok && !body.type.startsWith('urn:cairn:')) throw new Error(body.type);
    serverClock.observe(response.headers.get('Date'), sent, received);
    reachable.set(true);
    if (!response.ok) throw new ApiError(body);
    return new Response(text, { status: response.status, headers: response.headers });
  } catch (error) {
    if (!(error instanceof ApiError) && !request.signal.aborted) reachable.set(false);
    throw asApiError(error);
  } finally {
    clearTimeout(timer);
  }
}

/** Returns the option that gives one request another timeout, in milliseconds. */
export function withTimeout(timeout: number) {
  return { fetch: (request: Request) => send(request, timeout) };
}

/** Its methods reject with an ApiError unless the request succeeded. Like send, it reads only JSON. */
export const api = createClient<paths, 'application/json'>({
  baseUrl,
  ...withTimeout(REQUEST_TIMEOUT),
});

/** Returns the body of a successful response. */
export async function body<T>(response: Promise<{ data?: T }>): Promise<T> {
  return (await response).data!;
}

/** The result of a read, and the most by which it is out of date, in milliseconds. */
export interface Aged<T> {
  data: T;
  age: number;
}

/** Like body, for a read that may have `consistency=stale`. */
export async function aged<T>(request: Promise<{ data?: T; response: Response }>): Promise<Aged<T>> {
  const { response } = await request;
  return { data: await body(request), age: parseDuration(response.headers.get('Cairn-Staleness') ?? '') };
}

/** Returns a new idempotency key of 128 random bits. Unlike crypto.randomUUID, it needs no secure context. */
export function newKey(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (b) => b.toString(16).padStart(2, '0')).join('');
}
