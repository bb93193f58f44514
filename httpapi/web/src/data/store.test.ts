import { beforeEach, describe, expect, test, vi } from 'vitest';
import { api } from './api';
import type { Changes, GameState, Schemas } from './model';
import { MAX_MOVE_ATTEMPTS, MAX_MOVES, MOVE_SPREAD } from './move';
import { isBehind, type Snapshot } from './snapshot';
import { EFFECT_TIMEOUT, GameStore } from './store';
import { CONNECT_TIMEOUT, RECONNECT_ATTEMPTS, RECONNECT_TIME, SILENCE_TIMEOUT, SOCKET_WAIT } from './sync';
import { MAX_BACKOFF } from './task';
import { advance, json, networkError, openTab, problem, serve, settle, uniqueName } from './testing';

class FakeSocket {
  readonly version: string | null;
  readonly sent: unknown[] = [];
  readonly cookie = globalThis.document?.cookie;
  closed = false;
  onopen?: () => void;
  onclose?: () => void;
  onmessage?: (event: { data: string }) => void;

  constructor(url: string) {
    this.version = new URL(url).searchParams.get('version');
    server.sockets.push(this);
    queueMicrotask(() => {
      if (server.sockets.at(-1) !== this || server.upgrades === 'hang') return;
      if (server.upgrades === 'fail' || server.offline || !url.includes(`/${server.cookie}/`)) return this.onclose?.();
      this.onopen?.();
      this.push({ state: server.changes(this.version) });
    });
  }

  push(message: object): void {
    this.onmessage?.({ data: JSON.stringify(message) });
  }

  send(data: string): void {
    this.sent.push(JSON.parse(data));
  }

  close(): void {
    this.closed = true;
  }
}

const entry = (seq: number) => ({ seq, at: new Date(seq * 1000).toISOString(), player: server.cookie });

/** A server with one hunt. A team's score is its number of events. */
class Server {
  cookie: string | undefined = 'red';
  events = 1;
  hunt = { id: 'h', version: 1, public: false };
  offline = false;
  upgrades: 'work' | 'fail' | 'hang' = 'work';
  sockets: FakeSocket[] = [];
  requests: string[] = [];

  get socket(): FakeSocket {
    return this.sockets.at(-1)!;
  }

  changes(known: string | null): Changes {
    const version = `${this.cookie} ${this.events}`;
    if (known === version) return { version };
    const team = { id: this.cookie, created_at: 'monday', score: this.events };
    const timeline = Array.from({ length: this.events }, (_, i) => entry(i + 1));
    const lists = { rounds: [], clues: [{ id: 'a' }], clue_ids: ['a'], notice_ids: [] };
    return { version, hunt: this.hunt, team, timeline, ...lists } as unknown as Changes;
  }

  handle = async (request: Request) => {
    const url = new URL(request.url);
    const name = url.pathname.split('/').at(-1)!;
    this.requests.push(name);
    if (this.offline) networkError();
    if (!this.cookie) return problem(name === hunt ? 404 : 401, name === hunt ? 'not_found' : 'unauthenticated');
    if (name === 'whoami') return json({ team: this.cookie });
    if (!url.pathname.includes(`/${this.cookie}/`)) return problem(403, 'forbidden');
    const known = url.searchParams.get('version');
    for (let i = 0; i < 20 && this.changes(known).version === known; i++) await new Promise((r) => setTimeout(r, 1000));
    return json(this.changes(known));
  };
}

let server: Server;
let hunt: string;

beforeEach(() => {
  server = new Server();
  hunt = uniqueName();
  serve(server.handle);
  vi.stubGlobal('WebSocket', FakeSocket);
});

async function open(tab = openTab()) {
  const store = new GameStore(hunt, tab.signal);
  await store.load();
  await settle();
  server.requests = [];
  return store;
}

const seqs = (store: GameStore) => store.state.get().timeline.map(({ seq }) => seq);
const ids = (store: GameStore) => store.state.get().clues.map(({ id }) => id);

test('it starts offline from the stored state, and resumes from its version', async () => {
  const tab = openTab();
  const before = (await open(tab)).state.get();
  tab.abort();
  server.offline = true;
  const store = await open();
  expect(store.state.get()).toEqual(before);
  expect(store.sync.connection.get()).toBe('offline');

  Object.assign(server, { offline: false, events: 2 });
  await advance(MAX_BACKOFF);
  expect(server.socket.version).toBe('red 1');
  expect(seqs(store)).toEqual([1, 2]);
  expect(store.sync.connection.get()).toBe('live');
});

test('the end of an outage that another request has found ends the backoff', async () => {
  const store = await open();
  Object.assign(server, { offline: true, upgrades: 'fail' });
  server.socket.onclose!();
  await advance(10 * MAX_BACKOFF);

  Object.assign(server, { offline: false, upgrades: 'work', events: 2 });
  await api.GET('/v1/whoami');
  await settle();

  expect(seqs(store)).toEqual([1, 2]);
});

test('changes replace what they name, and cause no request', async () => {
  server.events = 3;
  const store = await open();
  const { hunt: before } = store.state.get();
  const clues = [{ id: 'b', value: 9 }];
  server.socket.push({ state: { version: '2', clues, clue_ids: ['b', 'a'], timeline: [entry(4)] } });
  server.socket.push({ state: { version: '3', values: [{ id: 'b', value: 7, solved: 2 }] } });
  expect(store.state.get().clues).toEqual([{ id: 'b', value: 7, solved: 2 }, { id: 'a' }]);
  expect(seqs(store)).toEqual([1, 2, 3, 4]);
  server.socket.push({ state: { version: '4', clue_ids: ['a'], timeline: [entry(1)] } });
  expect([ids(store), seqs(store)]).toEqual([['a'], [1]]);
  expect(store.state.get().hunt).toBe(before);
  await settle();
  expect(server.requests).toEqual([]);
});

test('parts are shown together, and those of a lost socket never', async () => {
  const store = await open();
  server.socket.push({ state: { more: true, clues: [{ id: 'lost' }] } });
  server.socket.onclose!();
  await advance(MAX_BACKOFF);
  server.socket.push({ state: { more: true, clues: [{ id: 'b' }] } });
  expect(ids(store)).toEqual(['a']);
  server.socket.push({ state: { version: '2', clues: [{ id: 'c' }] } });
  expect(ids(store)).toEqual(['a', 'b', 'c']);
});

test('a silent socket is replaced, and cannot change the state afterwards', async () => {
  const store = await open();
  const silent = server.socket;
  await advance(SILENCE_TIMEOUT - 1000);
  silent.push({});
  server.events = 2;
  await advance(SILENCE_TIMEOUT - 1000);
  expect(silent.closed).toBe(false);
  await advance(4000);
  silent.push({ state: { version: 'old', timeline: [entry(1)] } });
  expect(seqs(store)).toEqual([1, 2]);
});

test.each(['fail', 'hang'] as const)('it polls while handshakes %s, and returns to a socket', async (upgrades) => {
  const store = await open();
  server.upgrades = upgrades;
  server.socket.onclose!();
  server.events = 2;
  await advance(MAX_BACKOFF + CONNECT_TIMEOUT);
  expect([store.sync.connection.get(), seqs(store)]).toEqual(['polling', [1, 2]]);
  expect(store.sync.submit('red', 'k', {})).toBeUndefined();
  server.upgrades = 'work';
  await advance(60_000);
  expect(store.sync.connection.get()).toBe('live');
});

test('after a socket has worked, handshakes are repeated without a request', async () => {
  const store = await open();
  server.upgrades = 'fail';
  server.socket.onclose!();
  while (server.sockets.length < RECONNECT_ATTEMPTS) await advance(500);
  server.upgrades = 'hang';
  await advance(RECONNECT_TIME - 5000);
  expect([server.sockets.length, server.socket.closed]).toEqual([1 + RECONNECT_ATTEMPTS, false]);
  server.socket.push({ state: server.changes(server.socket.version) });
  expect([store.sync.connection.get(), server.requests]).toEqual(['live', []]);
});

test('a session that has ended between two sockets is noticed', async () => {
  const store = await open();
  server.cookie = undefined;
  server.socket.onclose!();
  await advance(RECONNECT_ATTEMPTS * 2000 + 100);
  expect(store.state.get().session).toBe('expired');
});

test.each([
  ['work', 0, true],
  ['fail', 0, false],
  ['hang', SOCKET_WAIT, false],
] as const)('while the next handshake would %s, a guess waits for %i ms', async (upgrades, wait, current) => {
  const { sync } = await open();
  server.upgrades = upgrades;
  server.socket.onclose!();
  await settle();
  let waiting = true;
  void sync.awaitSocket().then(() => (waiting = false));
  await advance(Math.max(0, wait - 100));
  expect(waiting).toBe(wait > 0);
  await advance(200);
  expect([waiting, sync.current.get(), server.sockets.length]).toEqual([false, current, 2]);
  await sync.awaitSocket(); // the next one does not wait again
});

test('a guess gets its result, or an unknown outcome when the socket ends', async () => {
  const { sync } = await open();
  expect(sync.submit('blue', 'k', {})).toBeUndefined();
  const guesses = ['right', 'locked', 'lost'].map((key) => sync.submit('red', key, { answer: key })!);
  const outcomes = Promise.all(guesses.map((guess) => guess.then(({ verdict }) => verdict).catch(({ code }) => code)));
  server.socket.push({ result: { key: 'locked', problem: { code: 'clue_locked' } } });
  server.socket.push({ result: { key: 'right', submission: { verdict: 'correct' } } });
  server.socket.onclose!();
  expect(await outcomes).toEqual(['correct', 'clue_locked', 'offline']);
});

test('a command whose effect does not arrive replaces the socket', async () => {
  const store = await open();
  const effect = store.expectEffect();
  server.events = 2;
  const done = effect();
  await advance(EFFECT_TIMEOUT);
  await done;
  expect(seqs(store)).toEqual([1, 2]);
});

test('a watch is repeated on each socket, and changes of an earlier one are ignored', async () => {
  const store = await open();
  const watch = { size: 2 };
  const push = (changes: Partial<Schemas['LeaderboardChanges']>) =>
    server.socket.push({ leaderboard: { watch, ...changes } });
  const row = (team: string, score: number) => ({ team, score, rank: 1 }) as Schemas['Row'];
  store.watch(watch);
  push({ rows: [row('b', 1)] });
  push({ watch: { size: 1 }, rows: [row('b', 1)], teams: ['b'], ranks: [1] });
  expect(store.standings.get()).toEqual({});
  push({ rows: [row('a', 2), row('b', 1)], teams: ['a', 'b'], ranks: [1, 2] });
  push({ rows: [row('b', 3)], teams: ['b', 'a'], ranks: [1, 2], rank: 5 });
  expect(store.standings.get().data).toEqual({ rank: 5, rows: [row('b', 3), { ...row('a', 2), rank: 2 }] });
  store.sync.restart();
  await settle();
  expect(server.socket.sent).toEqual([{ watch }]);
});

test('an expired session keeps the team but not its history', async () => {
  const store = await open();
  const before = store.state.get();
  server.cookie = undefined;
  server.socket.push({ error: { code: 'unauthenticated' } });
  await settle();
  const { hunt: kept, team } = before;
  const lists = { clues: [], rounds: [], timeline: [], notices: [] };
  expect(store.state.get()).toEqual({ session: 'expired', player: '', hunt: kept, team, ...lists });
  server.cookie = 'red';
  await store.load();
  expect(store.state.get()).toEqual(before);
});

test('nothing carries over to another team', async () => {
  server.events = 5;
  const store = await open();
  Object.assign(server, { cookie: 'blue', events: 1 });
  await store.load();
  expect(server.socket.version).toBe('');
  expect(store.state.get().timeline).toEqual([entry(1)]);
});

test('leaving drops a private hunt, also from late messages and from storage', async () => {
  const store = await open();
  store.forget();
  server.socket.push({ state: server.changes(null) });
  await settle();
  server.offline = true;
  for (const { state } of [store, await open()]) {
    expect(state.get()).toEqual({ session: 'anonymous', player: '', clues: [], rounds: [], timeline: [], notices: [] });
  }
});

test("a tab does not store a state that is behind another tab's", () => {
  const snapshot = (seq: number, began: number, ended: number): Snapshot => {
    return { state: { timeline: [entry(seq)] } as GameState, clockOffset: 0, began, ended };
  };
  expect(isBehind(snapshot(4, 10, 30), snapshot(5, 15, 20))).toBe(true);
  expect(isBehind(snapshot(6, 10, 30), snapshot(5, 15, 20))).toBe(false);
  expect(isBehind(snapshot(4, 25, 30), snapshot(5, 15, 20))).toBe(false);

  const afterLoss = snapshot(4, 10, 30);
  afterLoss.state.hunt = { restored_at: '2020-05-01T14:00:00Z' } as GameState['hunt'];
  expect(isBehind(afterLoss, snapshot(5, 15, 20))).toBe(false);
});

describe('the advice to move to the leader', () => {
  /** The delay of each move. */
  const DELAY = MOVE_SPREAD / 2;

  beforeEach(() => {
    vi.spyOn(Math, 'random').mockReturnValue(0.5);
    vi.stubGlobal('document', Object.assign(new EventTarget(), { cookie: '' }));
  });

  const openSockets = () => server.sockets.filter(({ closed }) => !closed);

  /** Repeats the advice for five minutes, as the nodes do behind a load balancer that ignores the cookie. */
  async function keepAdvising(leader: string): Promise<number> {
    const before = server.sockets.length;
    for (let i = 0; i < 20; i++) {
      openSockets()[0]!.push({ leader });
      await advance(15_000);
    }
    return server.sockets.length - before;
  }

  /** Returns the socket in use, and the one whose handshake has just begun. */
  async function beginMove(): Promise<[FakeSocket, FakeSocket]> {
    const old = server.socket;
    server.upgrades = 'hang';
    old.push({ leader: 'n2' });
    await advance(DELAY + 1);
    expect(server.socket).not.toBe(old);
    return [old, server.socket];
  }

  test('replaces the socket after a random delay, and the page stays live', async () => {
    const store = await open();
    const watch = { size: 2 };
    store.watch(watch);
    const shown: string[] = [];
    store.sync.connection.subscribe(() => shown.push(store.sync.connection.get()));

    server.socket.push({ leader: 'n2' });
    await advance(DELAY - 1000);
    server.socket.push({ leader: 'n2' });
    expect(server.sockets).toHaveLength(1);
    server.events = 2;
    await advance(DELAY + 2000);

    expect(server.sockets.map(({ closed }) => closed)).toEqual([true, false]);
    expect(server.socket).toMatchObject({ version: 'red 1', sent: [{ watch }] });
    expect(server.socket.cookie).toMatch(/^cairn_node=n2; Path=/);
    expect([seqs(store), shown, server.requests]).toEqual([[1, 2], [], []]);

    // The new socket is used and supervised like any other.
    const guess = store.sync.submit('red', 'k', {})!;
    server.socket.onclose!();
    await expect(guess).rejects.toMatchObject({ code: 'offline' });
    await advance(MAX_BACKOFF);
    expect([server.sockets.length, store.sync.connection.get()]).toEqual([3, 'live']);
  });

  test('is given up if it persists, until the leader changes or a socket is lost', async () => {
    const { sync } = await open();
    expect(await keepAdvising('n2')).toBe(MAX_MOVES);

    sync.restart(); // as when the page is shown again
    await settle();
    expect(await keepAdvising('n2')).toBe(0);
    expect(await keepAdvising('n3')).toBe(MAX_MOVES);

    server.socket.onclose!();
    await advance(MAX_BACKOFF);
    expect(await keepAdvising('n3')).toBe(MAX_MOVES);
  });

  test.each(['fail', 'hang'] as const)('leaves the working socket in use while handshakes %s', async (upgrades) => {
    const { sync } = await open();
    const working = server.socket;
    server.upgrades = upgrades;
    expect(await keepAdvising('n2')).toBe(MAX_MOVE_ATTEMPTS);
    expect([openSockets(), sync.connection.get(), server.requests]).toEqual([[working], 'live', []]);
  });

  test('does not take the socket from a guess that awaits its result', async () => {
    const { sync } = await open();
    const [old, next] = await beginMove();
    const guess = sync.submit('red', 'k', {});
    next.push({ state: server.changes(next.version) });
    old.push({ result: { key: 'k', submission: { verdict: 'correct' } } });
    expect([await guess, openSockets(), next.sent]).toEqual([{ verdict: 'correct' }, [old], []]);
  });

  test.each([
    ['has changed', { version: 'red 3', timeline: [{ seq: 2 }, { seq: 3 }] }, [1, 2, 3]],
    ['is incomplete', { version: 'red 1', more: true }, [1]],
  ])('does not apply the new changes to a copy that %s since the handshake', async (_, state, want) => {
    const store = await open();
    const [old, next] = await beginMove();
    old.push({ state });
    next.push({ state: { version: 'red 2', timeline: [entry(2)] } });
    expect([seqs(store), openSockets()]).toEqual([want, [old]]);
  });

  test('does not move to a node that only reports an error', async () => {
    const store = await open();
    const [old, next] = await beginMove();
    next.push({ error: { code: 'unavailable' } });
    expect([store.error, openSockets()]).toEqual([undefined, [old]]);
  });

  test.each([0, DELAY + 1])('is dropped if the player leaves after %i ms', async (elapsed) => {
    const store = await open();
    server.upgrades = 'hang';
    server.socket.push({ leader: 'n2' });
    await advance(elapsed);
    store.forget();
    expect(openSockets()).toEqual([]);
    await advance(DELAY + 1);
    expect(openSockets()).toEqual([]);
  });
});
