import { beforeEach, describe, expect, test, vi } from 'vitest';
import { REQUEST_TIMEOUT } from './api';
import { LOCK_TIMEOUT, Outbox, type OutboxOptions } from './outbox';
import { MAX_BACKOFF } from './task';
import {
  advance,
  htmlPage,
  json,
  networkError,
  openTab,
  outboxOptions,
  problem,
  serve,
  settle,
  uniqueName,
} from './testing';

interface Attempt {
  key: string;
  team: string;
  body: { clue?: string; answer?: string; media?: string; claimed_at?: string; no_finish?: boolean };
}

/** A server that records each key once. A fault replaces the response to an attempt if it returns one. */
class Server {
  attempts: Attempt[] = [];
  recorded = new Map<string, Attempt>();
  uploads: string[] = [];
  fault?: (attempt: Attempt) => Response | Promise<Response> | undefined;

  answers = () => [...this.recorded.values()].map(({ body }) => body.answer);

  handle = async (request: Request) => {
    if (request.url.includes('/media')) {
      this.uploads.push(await request.text());
      return json({ id: 'hash' }, 201);
    }
    const [key, team] = [request.headers.get('Idempotency-Key')!, /teams\/(\w+)/.exec(request.url)![1]!];
    const attempt = { key, team, body: await request.json() };
    this.attempts.push(attempt);
    return this.fault?.(attempt) ?? this.record(attempt);
  };

  record(attempt: Attempt): Response {
    const replayed = this.recorded.has(attempt.key);
    this.recorded.set(attempt.key, attempt);
    return json({ key: attempt.key, verdict: 'incorrect', replayed });
  }
}

let server: Server;
let owner: string;

beforeEach(() => {
  [server, owner] = [new Server(), uniqueName()];
  serve(server.handle);
});

function open(options: Partial<OutboxOptions> = {}) {
  const tab = openTab();
  const outbox = new Outbox({ ...outboxOptions(owner, tab.signal), ...options });
  return {
    outbox,
    close: () => tab.abort(),
    add: (answer: string, clue = 'a') => outbox.add({ clue, answer }, 'Ann'),
    scan: (answer: string) => outbox.add({ answer }, 'Ann'),
    statuses: () => outbox.state.get().entries.map((entry) => entry.problem?.code ?? entry.status),
  };
}

describe.each<[string, (attempt: Attempt) => Response | Promise<Response>]>([
  ['a network error', networkError],
  ['a lost response', (attempt) => server.record(attempt) && networkError()],
  ['no response', () => new Promise(() => {})],
  ['500', () => problem(500, 'internal')],
  ['503', () => problem(503, 'overloaded')],
  ['504', () => problem(504, 'outcome_unknown')],
  ['a rate limit', () => problem(429, 'rate_limited')],
  ['a pause', () => problem(409, 'hunt_paused')],
  ["a proxy's 502", () => htmlPage(502)],
  ["a proxy's 404", () => htmlPage(404)],
  ["a gateway's own problem", () => json({ type: 'about:blank', status: 403, code: 'blocked' }, 403)],
  ["a captive portal's page", () => htmlPage(200)],
  ["a captive portal's JSON", () => json({ captive: true })],
])('after %s', (_, fault) => {
  test('the same request is repeated, and later guesses wait', async () => {
    const phone = open();
    server.fault = fault;
    const made = new Date().toISOString();
    await phone.add('first');
    await phone.add('second', 'b');
    await advance(3 * REQUEST_TIMEOUT);
    expect(server.attempts.length).toBeGreaterThan(1);
    expect(server.attempts.length).toBeLessThan(12);
    const [first, ...retries] = server.attempts;
    expect(first!.body.claimed_at).toBeUndefined();
    for (const retry of retries) expect(retry).toEqual({ ...first, body: { ...first!.body, claimed_at: made } });

    server.fault = undefined;
    await advance(REQUEST_TIMEOUT + MAX_BACKOFF);
    expect(server.answers()).toEqual(['first', 'second']);
    expect(phone.statuses()).toEqual(['accepted', 'accepted']);
  });
});

test('a guess is stored before it is sent, and survives a reload with its time and photo', async () => {
  const before = open();
  server.fault = () => (before.close(), networkError());
  const claimed = new Date().toISOString();
  await before.add('text');
  await before.outbox.add({ clue: 'p', photo: new Blob(['pixels'], { type: 'image/jpeg' }) }, '');
  await advance(60_000);

  server.fault = undefined;
  open();
  await settle();
  expect(server.attempts.map(({ body }) => body)).toEqual([
    { clue: 'a', answer: 'text', player: 'Ann' },
    { clue: 'a', answer: 'text', player: 'Ann', claimed_at: claimed },
    { clue: 'p', media: 'hash', claimed_at: claimed },
  ]);
  expect(server.attempts[1]!.key).toBe(server.attempts[0]!.key);
  expect(server.uploads).toEqual(['pixels']);
});

test('a photo is uploaded once, however often its guess is retried', async () => {
  server.fault = networkError;
  await open().outbox.add({ clue: 'p', photo: new Blob(['pixels']) }, '');
  await advance(30_000);
  expect(server.attempts.length).toBeGreaterThan(1);
  expect(server.uploads).toHaveLength(1);
});

test.each([
  [1, 'accepted'],
  [Infinity, 'invalid'],
])('a photo is uploaded once more if %d uploads have expired', async (expired, status) => {
  server.fault = networkError;
  const phone = open();
  await phone.outbox.add({ clue: 'p', photo: new Blob(['pixels']) }, '');
  await advance(30_000);
  server.fault = () => (server.uploads.length <= expired ? problem(400, 'invalid') : undefined);
  await advance(120_000);
  expect(server.uploads).toHaveLength(2);
  expect(phone.statuses()).toEqual([status]);
});

test('the order does not depend on the clock', async () => {
  const phone = open();
  server.fault = networkError;
  for (const answer of ['1', '2', '3']) {
    await phone.add(answer);
    vi.setSystemTime(Date.now() - 3_600_000);
  }
  server.fault = undefined;
  await phone.outbox.flush();
  expect(server.answers()).toEqual(['1', '2', '3']);
});

test.each([
  ['poor_fix', () => problem(409, 'poor_fix')],
  ['hunt_over', () => problem(409, 'hunt_over')],
  ['forbidden', () => problem(403, 'forbidden')],
  ['too_large', () => htmlPage(413)],
])('a guess that is rejected with %s stays visible until it is discarded, and blocks nothing', async (code, reject) => {
  const before = open();
  server.fault = ({ body }) => (body.answer === 'bad' ? reject() : undefined);
  const key = await before.add('bad');
  await before.add('good');
  await advance(60_000);
  before.close();

  const after = open();
  await settle();
  expect(server.attempts).toHaveLength(2);
  expect(after.statuses()).toEqual([code, 'accepted']);
  await after.outbox.discard(key);
  expect(after.statuses()).toEqual(['accepted']);
});

test.each([
  [401, 'unauthenticated', false],
  [403, 'forbidden', false],
  [403, 'forbidden', undefined],
])('after %i %s, guesses wait for their own team', async (status, code, valid) => {
  const red = open({ verifySession: async () => valid });
  server.fault = () => problem(status, code);
  await red.add('of red');
  await settle();
  red.close();

  server.fault = undefined;
  const blue = open({ team: 'blue', owner: uniqueName() });
  await blue.add('of blue');
  await advance(60_000);
  expect(blue.statuses()).toEqual(['accepted']);
  open();
  await settle();
  const recorded = [...server.recorded.values()].map(({ team, body }) => `${team}: ${body.answer}`);
  expect(recorded).toEqual(['blue: of blue', 'red: of red']);
});

test('a guess waits for a socket that is being replaced, unless a deadline is near', async () => {
  const awaitSocket = () => new Promise<void>((resolve) => setTimeout(resolve, 3000));
  let near = false;
  const { add } = open({ awaitSocket, nearDeadline: () => near });
  await add('one');
  await settle();
  expect(server.answers()).toEqual([]);
  await advance(3000);
  expect(server.attempts[0]!.body.claimed_at).toBeDefined();
  near = true;
  await add('two');
  await settle();
  expect(server.answers()).toEqual(['one', 'two']);
});

test('a guess of an earlier page is delayed although no attempt has failed, so that its verdict is shown', async () => {
  const earlier = open({ awaitSocket: () => new Promise(() => {}) });
  await earlier.add('one');
  earlier.close();

  const { outbox, add } = open();
  await add('two');
  await settle();

  expect(outbox.state.get().entries).toMatchObject([
    { status: 'accepted', delayed: true },
    { status: 'accepted', delayed: false },
  ]);
});

describe('a cooldown', () => {
  function coolDown(ms: number) {
    const end = Date.now() + ms;
    server.fault = ({ body }) =>
      body.clue === 'a' && Date.now() < end
        ? problem(429, 'cooldown', { retry_after_ms: end - Date.now() })
        : undefined;
  }

  test('holds back all later guesses', async () => {
    const phone = open();
    coolDown(120_000);
    await phone.add('a1');
    await phone.scan('code');
    await phone.add('b1', 'b');
    await advance(119_000);
    expect([server.attempts.length, server.answers()]).toEqual([1, []]);
    await advance(1000);
    expect(server.answers()).toEqual(['a1', 'code', 'b1']);
  });

  test('holds back nothing once the player has removed its guess', async () => {
    const phone = open();
    coolDown(120_000);
    const key = await phone.add('a1');
    await phone.scan('code');
    await settle();
    await phone.outbox.discard(key);
    await advance(121_000);
    expect(server.answers()).toEqual(['code']);
  });

  test('ends early if an organizer lifts it', async () => {
    const phone = open();
    coolDown(120_000);
    await phone.add('a1');
    await settle();
    await phone.outbox.flush({ cooldowns: true });
    expect(server.attempts).toHaveLength(2);
    server.fault = undefined;
    await phone.outbox.flush({ cooldowns: true });
    expect(server.answers()).toEqual(['a1']);
  });
});

describe('a slow upload', () => {
  async function startUpload() {
    let finish!: () => void;
    const uploaded = new Promise<void>((resolve) => (finish = resolve));
    serve(async (request) => {
      if (request.url.includes('/media')) await uploaded;
      return server.handle(request);
    });
    const phone = open();
    open();
    const key = await phone.outbox.add({ clue: 'p', photo: new Blob(['pixels']) }, '');
    await phone.scan('code');
    await phone.add('other clue');
    await advance(LOCK_TIMEOUT + 1000);
    expect(server.answers()).toEqual([]);
    return { finish, remove: () => phone.outbox.discard(key) };
  }

  test('holds back all later guesses, and another tab does not repeat it', async () => {
    (await startUpload()).finish();
    await advance(1000);
    expect(server.answers()).toEqual([undefined, 'code', 'other clue']);
    expect(server.uploads).toHaveLength(1);
  });

  test('ends when the player removes its guess', async () => {
    await (await startUpload()).remove();
    await advance(1000);
    expect(server.answers()).toEqual(['code', 'other clue']);
  });
});

test('a photo is uploaded only after the actions that may unlock its clue', async () => {
  const phone = open();
  server.fault = networkError;
  await phone.add('unlocks p');
  await phone.outbox.add({ clue: 'p', photo: new Blob(['pixels']) }, '');
  await advance(MAX_BACKOFF);
  expect(server.uploads).toEqual([]);
  server.fault = undefined;
  await advance(MAX_BACKOFF);
  expect(phone.statuses()).toEqual(['accepted', 'accepted']);
});

describe('a move that is not queued', () => {
  test.each([
    ['offline', networkError],
    ['unsent_guesses', () => problem(429, 'cooldown', { retry_after_ms: 60_000 })],
  ])('fails with %s instead of overtaking a guess', async (code, fault) => {
    const phone = open();
    server.fault = fault;
    await phone.scan('code');
    const send = vi.fn(async () => {});
    await expect(phone.outbox.sendInTurn(send)).rejects.toMatchObject({ code });
    expect(send).not.toHaveBeenCalled();
  });

  test('is not overtaken by a guess', async () => {
    const phone = open();
    let respond!: () => void;
    void phone.outbox.sendInTurn(() => new Promise<void>((resolve) => (respond = resolve)));
    await settle();
    await phone.scan('code');
    await settle();
    expect(server.answers()).toEqual([]);
    respond();
    await settle();
    expect(server.answers()).toEqual(['code']);
  });
});

test('a rejected guess is not retried once a later one was accepted, but a hint that was read is', async () => {
  const { outbox, add, statuses } = open();
  server.fault = ({ body }) => (body.answer === 'accepted' ? undefined : problem(409, 'hunt_over'));
  await add('before');
  await outbox.add({ clue: 'a', hint: 'h' }, '');
  await add('accepted');
  await add('after');
  await settle();
  server.fault = ({ key, body }) => json({ key, clue: body.clue });
  await outbox.retry(() => true);
  await settle();
  expect(statuses()).toEqual(['hunt_over', 'accepted', 'accepted', 'accepted']);
});

describe('two tabs', () => {
  test('send each guess once, and both show the outcomes', async () => {
    const [one, two] = [open(), open()];
    for (const n of '123') await Promise.all([one.add(`x${n}`), two.add(`y${n}`)]);
    await settle();
    await settle();
    expect(server.attempts).toHaveLength(6);
    expect(server.answers()).toEqual(one.outbox.state.get().entries.map(({ guess }) => guess.answer));
    expect(two.statuses()).toEqual(Array(6).fill('accepted'));
  });

  test('keep the order without Web Locks', async () => {
    vi.stubGlobal('navigator', {});
    const [one, two] = [open(), open()];
    server.fault = networkError;
    for (const [i, answer] of [...'1234'].entries()) await (i % 2 ? one : two).add(answer);
    server.fault = undefined;
    await Promise.all([one.outbox.flush(), two.outbox.flush()]);
    expect(server.answers()).toEqual([...'1234']);
  });

  test('do not wait for ever for a frozen one', async () => {
    void navigator.locks.request(`cairn outbox ${owner}`, {}, () => new Promise(() => {})).catch(() => {});
    await open().add('1');
    await advance(LOCK_TIMEOUT - 1);
    expect(server.answers()).toEqual([]);
    await advance(2);
    expect(server.answers()).toEqual(['1']);
  });

  test('do not revive a guess that one discards while the other sends it', async () => {
    const [one, two] = [open(), open()];
    server.fault = async ({ key }) => (await two.outbox.discard(key), networkError());
    await one.add('1');
    await advance(60_000);
    expect([server.attempts.length, one.statuses()]).toEqual([1, []]);
  });
});

test('when storage is full, a guess is kept in memory and in order', async () => {
  const phone = open();
  server.fault = networkError;
  await phone.add('stored');
  await settle();
  vi.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(() => {
    throw new DOMException('full', 'QuotaExceededError');
  });
  await phone.add('not stored');
  expect(phone.outbox.state.get().durable).toBe(false);
  server.fault = undefined;
  await advance(MAX_BACKOFF);
  expect(server.answers()).toEqual(['stored', 'not stored']);
  expect(phone.statuses()).toEqual(['accepted', 'accepted']);
});

test('without IndexedDB, guesses are still retried', async () => {
  vi.stubGlobal('indexedDB', undefined);
  vi.resetModules();
  const { Outbox } = await import('./outbox');
  const stopped = openTab().signal;
  const outbox = new Outbox(outboxOptions(owner, stopped));
  server.fault = networkError;
  await outbox.add({ answer: '1' }, '');
  expect(outbox.state.get().durable).toBe(false);
  await settle();
  server.fault = undefined;
  await advance(MAX_BACKOFF);
  expect(server.answers()).toEqual(['1']);
});

describe('a code that would finish', () => {
  async function scanFinish() {
    const phone = open({ endsPlay: () => true });
    server.fault = networkError;
    const made = new Date().toISOString();
    const key = await phone.scan('HOME');
    await phone.add('late');
    await settle();
    server.fault = (attempt) => {
      if (attempt.body.no_finish) return problem(409, 'would_finish');
      server.record(attempt);
      return json({ key: attempt.key, verdict: 'correct' });
    };
    await advance(2 * MAX_BACKOFF);
    expect(phone.statuses()).toEqual(['would_finish', 'queued']);
    return { ...phone, key, made };
  }

  test('keeps its position and its time if it is confirmed, and what follows claims no time', async () => {
    const { outbox, key, made } = await scanFinish();
    await Promise.all([outbox.answerFinish(key, true), outbox.answerFinish(key, false)]);
    await settle();
    expect([...server.recorded.values()].map(({ body }) => body)).toEqual([
      { answer: 'HOME', player: 'Ann', claimed_at: made },
      { answer: 'late', player: 'Ann', clue: 'a' },
    ]);
  });

  test('is not sent again if it is declined', async () => {
    const { outbox, key, made } = await scanFinish();
    await outbox.answerFinish(key, false);
    await outbox.answerFinish(key, true);
    await settle();
    expect(server.answers()).toEqual(['late']);
    expect(server.attempts.at(-1)!.body.claimed_at).toBe(made);
  });
});

test('near a deadline, a guess claims its time although it has not waited', async () => {
  await open({ nearDeadline: () => true }).add('now');
  await settle();
  expect(server.attempts[0]!.body.claimed_at).toBeDefined();
});

test('a position that missed is not retried, and the next one replaces it under a new key', async () => {
  const { outbox, add, statuses } = open();
  const checkIn = (lat: number) => outbox.add({ clue: 'pier', position: { lat, lon: 0, accuracy_m: 40 } }, '');
  server.fault = ({ body }) => problem(422, body.answer ? 'not_there' : 'poor_fix');
  await add('oak');
  await checkIn(1);
  await advance(MAX_BACKOFF);
  expect(statuses()).toEqual(['not_there', 'poor_fix']);
  server.fault = undefined;
  await checkIn(2);
  await settle();
  expect(statuses()).toEqual(['not_there', 'accepted']);
  expect(new Set(server.attempts.map(({ key }) => key)).size).toBe(3);
});
