import { beforeEach, expect, test } from 'vitest';
import type { GameState, TeamEvent } from './model';
import { isBehind, type Snapshot } from './snapshot';
import { ALL_PARTS, GameStore } from './store';
import { MAX_BACKOFF } from './task';
import { advance, json, networkError, openTab, problem, serve, settle, uniqueName } from './testing';

/** A server with one hunt. A team's score is its number of events. */
class Server {
  cookie: string | undefined = 'red';
  createdAt = 'monday';
  events = 1;
  hunt = { id: 'h', version: 1, state: 'open', public: true, starts_at: undefined as string | undefined };
  clues = ['a'];
  nextChangeAt?: string;
  requests: string[] = [];
  /** Runs after a response is computed, and before it is delivered. */
  delay?: (name: string) => unknown;

  handle = async (request: Request) => {
    const url = new URL(request.url);
    const [, team, rest] = /(?:\/teams\/(\w+))?(?:\/(whoami|clues|timeline|notices))?$/.exec(url.pathname)!;
    const name = rest ?? (team ? 'team' : 'hunt');
    this.requests.push(name);
    const response = this.respond(name, team, Number(url.searchParams.get('page_token')));
    await this.delay?.(name);
    return response;
  };

  private respond(name: string, team: string | undefined, from: number): Response {
    if (name === 'hunt') return this.hunt.public || this.cookie ? json(this.hunt) : problem(404, 'not_found');
    if (!this.cookie) return problem(401, 'unauthenticated');
    if (team && team !== this.cookie) return problem(403, 'forbidden');
    const to = Math.min(this.events, from + 2);
    const bodies: Record<string, object> = {
      whoami: { team: this.cookie },
      team: { id: team, created_at: this.createdAt, score: this.events },
      clues: { clues: this.clues.map((id) => ({ id })), rounds: [], next_change_at: this.nextChangeAt },
      notices: { notices: [] },
      timeline: {
        events: Array.from({ length: to - from }, (_, i) => ({ seq: from + i + 1, player: team })),
        next_page_token: to < this.events ? String(to) : undefined,
      },
    };
    return json(bodies[name]);
  }
}

let server: Server;
let hunt: string;

beforeEach(() => {
  [server, hunt] = [new Server(), uniqueName()];
  serve(server.handle);
});

async function open() {
  const store = new GameStore(hunt, openTab().signal);
  await store.load(...ALL_PARTS);
  await settle();
  server.requests = [];
  return store;
}

const seqs = (store: GameStore) => store.state.get().timeline.map(({ seq }) => seq);
const push = (store: GameStore, seq: number) => store.apply({ type: 'team', data: { seq } as TeamEvent });

test('it starts offline from the stored state, and catches up by itself', async () => {
  server.events = 5;
  const before = (await open()).state.get();
  expect(before.timeline).toHaveLength(5);
  server.delay = networkError;
  const store = await open();
  expect(store.state.get()).toEqual(before);

  Object.assign(server, { delay: undefined, events: 6 });
  await advance(MAX_BACKOFF);
  expect(seqs(store)).toEqual([1, 2, 3, 4, 5, 6]);
  expect(server.requests.filter((name) => name === 'timeline')).toHaveLength(1);
});

test('a slow response does not replace a newer state', async () => {
  const store = await open();
  const scores: number[] = [];
  store.state.subscribe(() => scores.push(store.state.get().team!.score));
  server.delay = () => new Promise((resolve) => setTimeout(resolve, 5000));
  push(store, ++server.events);
  await settle();
  server.delay = undefined;
  push(store, ++server.events);
  push(store, ++server.events);
  await advance(6000);
  expect(scores).toEqual([2, 4]);
  expect(seqs(store)).toEqual([1, 2, 3, 4]);
  expect(server.requests).toEqual(['team', 'clues', 'team', 'clues']);
});

test('repeated and missing events leave the timeline complete', async () => {
  const store = await open();
  server.events = 4;
  for (const seq of [1, 4, 4]) push(store, seq);
  await settle();
  expect(seqs(store)).toEqual([1, 2, 3, 4]);
});

test('an unlocked clue brings its notices', async () => {
  const store = await open();
  server.clues.push('b');
  push(store, ++server.events);
  await settle();
  expect(server.requests).toContain('notices');
});

test.each(['the start', 'next_change_at'])('it reads again at %s', async (when) => {
  const at = new Date(Date.now() + 3_600_000).toISOString();
  if (when === 'the start') server.hunt.starts_at = at;
  else server.nextChangeAt = at;
  const store = await open();
  await advance(3_599_000);
  expect(server.requests).toEqual([]);
  Object.assign(server, { clues: ['a', 'b'], nextChangeAt: undefined });
  await advance(3000);
  expect(store.state.get().clues).toHaveLength(2);
  await advance(10_000);
  server.requests = [];
  await advance(3_600_000);
  expect(server.requests).toEqual([]);
});

test('an expired session keeps the team but not its history', async () => {
  server.hunt.public = false;
  const store = await open();
  const before = store.state.get();
  server.cookie = undefined;
  await store.load('progress');
  expect(store.state.get()).toEqual({
    ...before,
    session: 'expired',
    clues: [],
    rounds: [],
    timeline: [],
    notices: [],
  });
  server.cookie = 'red';
  await store.load('session');
  expect(store.state.get()).toEqual(before);
});

test.each([{ cookie: 'blue' }, { createdAt: 'tuesday' }])(
  'nothing carries over to another team: %o',
  async (change) => {
    server.events = 5;
    const store = await open();
    Object.assign(server, change, { events: 1 });
    await store.load('progress');
    expect(store.state.get().timeline).toEqual([{ seq: 1, player: server.cookie }]);
  },
);

test('leaving drops a private hunt, also from reads in progress and from storage', async () => {
  server.hunt.public = false;
  const store = await open();
  server.delay = (name) => name === 'clues' && store.forget();
  await store.load('progress');
  server.delay = networkError;
  for (const { state } of [store, await open()]) {
    expect(state.get()).toEqual({ session: 'anonymous', player: '', clues: [], rounds: [], timeline: [], notices: [] });
  }
});

test("a tab does not store a state that is behind another tab's", () => {
  const snapshot = (seq: number, began: number, ended: number): Snapshot => {
    return { state: { timeline: [{ seq }] } as GameState, clockOffset: 0, began, ended };
  };
  expect(isBehind(snapshot(4, 10, 30), snapshot(5, 15, 20))).toBe(true);
  expect(isBehind(snapshot(6, 10, 30), snapshot(5, 15, 20))).toBe(false);
  expect(isBehind(snapshot(4, 25, 30), snapshot(5, 15, 20))).toBe(false);
});

test('a timeline that a reset has shortened is read from its start', async () => {
  server.events = 5;
  const store = await open();
  server.events = 1;
  store.apply({ type: 'reset' });
  await store.load();
  expect(seqs(store)).toEqual([1]);
});
