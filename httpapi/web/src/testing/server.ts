/**
 * A fake of the REST API behind `fetch`. A test names the routes that it expects, and any other request fails it.
 * Routes and bodies are typed by the OpenAPI document, so a fixture that the server could not send does not compile.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Problem } from '../data/model';
import type { paths } from '../data/schema';
import { advance, SECOND } from './clock';

type Method = 'get' | 'post' | 'put' | 'patch' | 'delete';

/** A method and a path as in the OpenAPI document, such as "GET /v1/hunts/{hunt}/teams". */
export type Route = {
  [P in keyof paths]: { [M in Method]: paths[P][M] extends object ? `${Uppercase<M>} ${P}` : never }[Method];
}[keyof paths];

type Operation<R> = R extends `${infer M} ${infer P extends keyof paths}` ? paths[P][Lowercase<M> & Method] : never;
type Json<T> = T extends { content: { 'application/json': infer Body } } ? Body : undefined;

/** The JSON body of a route's successful response, or undefined if it has none. */
export type Reply<R extends Route> =
  Operation<R> extends { responses: infer All } ? Json<All[keyof All & (200 | 201 | 204)]> : never;

/** A request that the page has sent. */
export interface Sent<R extends Route = Route> {
  /** The parameters in the path, such as { hunt: 'old-town' }. */
  params: Record<string, string>;
  query: Record<string, string>;
  headers: Headers;
  /** With 'omit', a browser sends no cookies. */
  credentials: RequestCredentials;
  /** The body, if it is JSON. */
  body: Operation<R> extends { requestBody?: infer Body } ? Json<NonNullable<Body>> : never;
  /** The body in any format. */
  text: string;
}

/** A Response is for errors, headers, and formats other than JSON. */
type Result<R extends Route> = Reply<R> | Response;
type Handler<R extends Route> = (request: Sent<R>) => Result<R> | Promise<Result<R>>;

export function json(body: unknown, status = 200, headers: Record<string, string> = {}): Response {
  const type = status < 400 ? 'application/json' : 'application/problem+json';
  return new Response(JSON.stringify(body), { status, headers: { 'Content-Type': type, ...headers } });
}

/** Returns an error of the API, such as problem(409, 'conflict', { detail: 'the name is taken' }). */
export function problem(status: number, code: string, fields: Partial<Problem> = {}): Response {
  return json({ type: `urn:cairn:problem:${code}`, title: code, status, code, ...fields }, status);
}

/** Returns a promise with the function that resolves it, for a response that a test holds back. */
export function held<T = void>() {
  let resolve!: (value: T) => void;
  return { promise: new Promise<T>((settle) => (resolve = settle)), resolve };
}

/** A handler for a request that gets no response. */
export function networkError(): never {
  throw new NetworkError('Failed to fetch');
}

class NetworkError extends TypeError {}

interface OpenApi {
  paths: Record<string, Record<string, OpenApiOperation>>;
  components: { parameters: Record<string, Parameter> };
}
interface OpenApiOperation {
  parameters?: Parameter[];
  responses: Record<string, { content?: Record<string, Example> }>;
}
type Parameter = { name?: string; $ref?: string };
type Example = { example?: unknown };

const openApi: OpenApi = JSON.parse(
  readFileSync(join(import.meta.dirname, '../../../internal/openapi/openapi.json'), 'utf8'),
);

/**
 * Returns a copy of the route's example in the OpenAPI document, with some fields replaced. The examples are recorded
 * from a real server, in the hunt "old-town" with the team "red".
 */
export function example<R extends Route>(route: R, changes?: Partial<Reply<R>>): Reply<R> {
  const [method, path] = route.split(' ') as [string, string];
  const { responses } = openApi.paths[path]![method.toLowerCase()]!;
  if (responses[204]) return undefined as Reply<R>;

  const recorded = (responses[201] ?? responses[200])?.content?.['application/json']?.example;
  if (!recorded) throw new Error(`${route} has no example in JSON`);
  return { ...structuredClone(recorded), ...changes } as Reply<R>;
}

/** Reports whether the OpenAPI document gives a route the header Idempotency-Key. */
export function takesKey(route: Route): boolean {
  const [method, path] = route.split(' ') as [string, string];
  return /Idempotency-?Key/.test(JSON.stringify(openApi.paths[path]![method.toLowerCase()]!.parameters ?? []));
}

/** Returns the names in a query that the server would reject. Every route accepts lang, session and proof. */
function unknownParameters(route: Route, query: Record<string, string>): string[] {
  const [method, path] = route.split(' ') as [string, string];
  const declared = openApi.paths[path]![method.toLowerCase()]!.parameters ?? [];
  const names = declared.map(({ name, $ref }) => name ?? openApi.components.parameters[$ref!.split('/').at(-1)!]!.name);
  return Object.keys(query).filter((name) => ![...names, 'lang', 'session', 'proof'].includes(name));
}

/** Returns the parameters of a request's path, or undefined if the request is for another route. */
function match(route: Route, request: string): Record<string, string> | undefined {
  const pattern = route.replaceAll('.', '\\.').replace(/\{(\w+)\}/g, '(?<$1>[^/]+)');
  const found = new RegExp(`^${pattern}$`).exec(request);
  if (!found) return undefined;
  return Object.fromEntries(Object.entries(found.groups ?? {}).map(([name, part]) => [name, decodeURIComponent(part)]));
}

class FakeServer {
  private readonly handlers = new Map<Route, (request: never) => unknown>();
  private readonly streams = new Set<ReadableStreamDefaultController<Uint8Array>>();
  private readonly pending = new Set<() => void>();
  private log: { route: Route; sent: unknown }[] = [];
  private failures: string[] = [];

  /** Sets the response to a route's requests from now on: a body, a Response, or a function that returns either. */
  on<R extends Route>(route: R, reply: NoInfer<Result<R> | Handler<R>>): void {
    const fixed = () => (reply instanceof Response ? reply.clone() : reply);
    this.handlers.set(route, typeof reply === 'function' ? (reply as Handler<R>) : fixed);
  }

  /** Responds to routes with their examples, unless the test has already set their responses. */
  allow(...routes: Route[]): void {
    for (const route of routes) this.fallBack(route, () => example(route));
  }

  /** Responds to every route that has an example with that example, as its last page. It replaces earlier responses. */
  allowExamples(): void {
    for (const [path, operations] of Object.entries(openApi.paths)) {
      for (const [method, { responses }] of Object.entries(operations)) {
        const route = `${method.toUpperCase()} ${path}` as Route;
        const hasExample = (responses[201] ?? responses[200])?.content?.['application/json']?.example;
        if (hasExample || responses[204]) this.on(route, () => example(route, { next_page_token: undefined } as never));
      }
    }
  }

  /** Takes back the responses to routes, so that `fallBack` can set them. */
  forget(...routes: Route[]): void {
    for (const route of routes) this.handlers.delete(route);
  }

  /** Returns the function that responds to a route now. */
  handlerOf(route: Route) {
    return this.handlers.get(route) as ((request: Sent) => unknown) | undefined;
  }

  /** Like `on`, but keeps a response that the test has already set. It is for setup that several tests share. */
  fallBack<R extends Route>(route: R, reply: NoInfer<Result<R> | Handler<R>>): void {
    if (!this.handlers.has(route)) this.on(route, reply);
  }

  /** Returns all requests, oldest first. */
  sent() {
    return this.log as readonly { route: Route; sent: Sent }[];
  }

  /** Returns the requests for a route, oldest first. */
  requests<R extends Route>(route: R): Sent<R>[] {
    return this.log.filter((entry) => entry.route === route).map(({ sent }) => sent as Sent<R>);
  }

  /** Returns the JSON bodies of the requests for a route, oldest first. */
  bodies<R extends Route>(route: R): Sent<R>['body'][] {
    return this.requests(route).map(({ body }) => body);
  }

  /** Returns the latest request for a route. It throws if there is none. */
  last<R extends Route>(route: R): Sent<R> {
    const sent = this.requests(route).at(-1);
    if (!sent) throw new Error(`the page has not sent ${route}`);
    return sent;
  }

  /** A handler that opens an event stream, to which `emit` writes. */
  readonly eventStream = (): Response => {
    let stream: ReadableStreamDefaultController<Uint8Array>;
    const body = new ReadableStream<Uint8Array>({
      start: (controller) => void this.streams.add((stream = controller)),
      cancel: () => void this.streams.delete(stream),
    });
    stream!.enqueue(new TextEncoder().encode(': open\n\n'));
    return new Response(body, { headers: { 'Content-Type': 'text/event-stream' } });
  };

  /** Sends an event on the open streams, and waits for two seconds, in which the page reads what has changed. */
  async emit(type: string, data: object = {}): Promise<void> {
    const event = new TextEncoder().encode(`event: ${type}\ndata: ${JSON.stringify(data)}\n\n`);
    for (const stream of this.streams) stream.enqueue(event);
    await advance(2 * SECOND);
  }

  /** Ends the open event streams, as a node does when it stops. */
  closeStreams(): void {
    for (const stream of this.streams) stream.close();
    this.streams.clear();
  }

  /** Replaces the global fetch. Like the real one, it rejects when the request is aborted. */
  readonly fetch = (input: Request | string | URL, init?: RequestInit): Promise<Response> => {
    const request = input instanceof Request ? input : new Request(new URL(input, location.href), init);
    const signal = init?.signal ?? request.signal;
    return new Promise((resolve, reject) => {
      const abort = () => reject(new DOMException('The request was aborted', 'AbortError'));
      if (signal.aborted) return abort();
      signal.addEventListener('abort', abort);
      this.pending.add(abort);
      this.respond(request).then(resolve, reject);
    });
  };

  private async respond(request: Request): Promise<Response> {
    const url = new URL(request.url);
    const line = `${request.method} ${url.pathname}`;
    const route = [...this.handlers.keys()].find((route) => match(route, line));
    if (!route) {
      this.failures.push(`unexpected request: ${line}`);
      networkError();
    }

    const { headers, credentials } = request;
    const text = await request.text();
    const body = text && headers.get('Content-Type') === 'application/json' ? JSON.parse(text) : undefined;
    const query = Object.fromEntries(url.searchParams);
    for (const name of unknownParameters(route, query)) this.failures.push(`${route} has no parameter ${name}`);
    const sent = { params: match(route, line), query, headers, credentials, body, text };
    this.log.push({ route, sent });

    try {
      const result = await this.handlers.get(route)!(sent as never);
      if (result instanceof Response) return result;
      return result === undefined ? new Response(null, { status: 204 }) : json(result);
    } catch (error) {
      // The page would take a mistake in the test for a lost connection, and try again.
      if (!(error instanceof NetworkError)) this.failures.push(`the handler of ${route} threw ${error}`);
      throw error;
    }
  }

  /** Ends all requests, and forgets the test's routes. It returns the reasons for which the test must fail. */
  reset(): string[] {
    const failures = [...new Set(this.failures)];
    for (const abort of this.pending) abort();
    this.pending.clear();
    this.closeStreams();
    this.handlers.clear();
    this.log = [];
    this.failures = [];
    return failures;
  }
}

export const server = new FakeServer();
