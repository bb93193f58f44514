/** The order in which the server sees a phone's actions, through losses of the signal and restores. */

import { describe, expect, test, vi } from 'vitest';
import type { StoredEntry } from './entries';
import type { Clue, Guess, Hunt, TeamEvent } from './model';
import { awaitsConfirmation, Outbox } from './outbox';
import {
  asResent,
  awaitsClue,
  excessPhotos,
  MAX_ACCEPTED,
  MAX_ACCEPTED_AGE,
  MAX_ACCEPTED_BYTES,
  obsolete,
  type ServerState,
  skipsWithoutTask,
} from './restore';
import { MAX_BACKOFF } from './task';
import { advance, json, networkError, openTab, outboxOptions, problem, serve, settle, uniqueName } from './testing';

const ROUTE = ['31', '32', '33', 'finish'];
const OTHER_CLUES = Array.from({ length: 20 }, (_, i) => `clue-${i}`);
const COOLDOWN = 20_000;

interface Body {
  clue?: string;
  answer?: string;
  media?: string;
  hint?: string;
  no_finish?: boolean;
  claimed_at?: string;
}

/** An event with its request's key. */
type Recorded = TeamEvent & { key: string };

/** A hunt with a fixed route, a cooldown after each typed answer, and a grace period after the finish. */
class Server {
  /** The receipts that phones have presented. */
  readonly receipts: string[] = [];
  signal: 'good' | 'none' | 'no responses' = 'good';
  journal: Recorded[] = [];
  uploads = new Set<string>();
  restoredAt?: string;
  started = true;
  closed = false;
  private cooldownEnd = 0;
  private ticks = 0;

  constructor() {
    serve(async (request) => {
      if (this.signal === 'none') networkError();
      const response = await this.handle(request);
      return this.signal === 'good' ? response : networkError();
    });
  }

  /** What was recorded, without keys and times. */
  history = () => this.journal.map((e) => [e.type, e.clue, e.answer, e.media, e.verdict].filter(Boolean).join(' '));

  solves = () => this.journal.filter(({ verdict }) => verdict === 'correct');

  state = (): ServerState => ({
    session: 'joined',
    hunt: { restored_at: this.restoredAt } as Hunt,
    clues: [...ROUTE.slice(0, this.solves().length + 1), ...OTHER_CLUES].map((id) => ({ id }) as Clue),
    timeline: [...this.journal],
  });

  /** Returns to a backup that has the first records. */
  restore(length: number): void {
    this.journal = this.journal.slice(0, length);
    this.uploads = new Set(this.journal.flatMap(({ media }) => media ?? []));
    this.cooldownEnd = 0;
    vi.setSystemTime(Date.now() + 1000);
    this.restoredAt = new Date().toISOString();
  }

  record(key: string, event: Partial<TeamEvent>): Recorded {
    const at = new Date().toISOString().replace('Z', `${String(this.ticks++).padStart(3, '0')}Z`);
    this.journal.push({ key, at, ...event } as Recorded);
    return this.journal.at(-1)!;
  }

  private async handle(request: Request): Promise<Response> {
    if (request.headers.get('Cairn-Restored-At') !== (this.restoredAt ?? 'never')) {
      return problem(412, 'precondition_failed');
    }
    if (!this.started) return problem(409, 'hunt_not_open');
    if (request.url.includes('/media')) {
      const id = await request.text();
      this.uploads.add(id);
      return json({ id }, 201);
    }

    const key = request.headers.get('Idempotency-Key')!;
    const known = this.journal.find((record) => record.key === key);
    if (known && known.type !== 'late') return json(known);

    const { clue, answer, media, hint, no_finish, claimed_at, contact }: Body & { contact?: string } =
      await request.json();
    if (claimed_at && contact) this.receipts.push(contact);
    if (this.closed) {
      if (claimed_at && !known) this.record(key, { type: 'late', answer });
      return problem(409, 'hunt_over', { late: !!claimed_at });
    }

    const solves = this.solves();
    const finish = solves[ROUTE.length - 1];
    if (finish && !(Date.parse(claimed_at ?? '') <= Date.parse(finish.at))) return problem(409, 'hunt_over');
    if (request.url.endsWith('/start'))
      return json({ ...this.record(key, { type: 'started' }), id: request.url.split('/').at(-2) });
    if (request.url.endsWith('/hints')) return json(this.record(key, { type: 'hint', clue, hint }));
    if (request.url.endsWith('/skips')) return json(this.record(key, { type: 'skip', clue }));
    if (request.url.endsWith('/purchases')) return json(this.record(key, { type: 'purchase', clue }));
    if (media && !this.uploads.has(media)) return problem(400, 'invalid');

    if (clue && answer) {
      const wait = this.cooldownEnd - Date.now();
      if (wait > 0) return problem(429, 'cooldown', { retry_after_ms: wait });
      this.cooldownEnd = Date.now() + COOLDOWN;
    }
    const correct = !clue && answer === ROUTE[solves.length];
    if (correct && answer === 'finish' && no_finish) return problem(409, 'would_finish');
    const verdict = correct ? 'correct' : 'incorrect';
    return json(this.record(key, { type: 'submission', clue: correct ? answer : clue, answer, media, verdict }));
  }
}

class Phone {
  outbox!: Outbox;
  /** The player's answer to the question before the finish. */
  finishes = true;
  private known: ServerState;
  private current = true;
  private tab = openTab();
  private readonly owner = uniqueName();

  constructor(private readonly server: Server) {
    this.known = server.state();
    this.reload();
  }

  reload(): void {
    this.tab.abort();
    this.tab = openTab();
    const outbox = new Outbox({
      ...outboxOptions(this.owner, this.tab.signal),
      server: () => this.known,
      isCurrent: () => this.current,
      endsPlay: () => true,
    });
    outbox.state.subscribe(() => {
      const asked = outbox.state.get().entries.find(awaitsConfirmation);
      if (asked) void outbox.answerFinish(asked.key, this.finishes);
    });
    this.outbox = outbox;
  }

  async play(...guesses: Guess[]): Promise<void> {
    for (const guess of guesses) {
      await this.outbox.add(guess, '');
      await settle();
      vi.setSystemTime(Date.now() + 3000);
    }
  }

  /** Reads the state, as a connection does. It may end again at once. */
  async sync({ lasts = true } = {}): Promise<void> {
    this.known = this.server.state();
    this.current = lasts;
    void this.outbox.flush();
    await settle();
  }

  async drain(): Promise<void> {
    this.server.signal = 'good';
    await this.sync();
    for (let i = 0; i < 50 && this.entries().some(({ status }) => status === 'queued'); i++) {
      await advance(MAX_BACKOFF);
      await this.sync();
    }
  }

  entries = () => this.outbox.state.get().entries;
}

/** Returns a function that picks from a list, by a Lehmer generator (Park and Miller, 1988). */
function picker(seed: number) {
  let state = (seed * 2_654_435_761) % 2_147_483_647;
  return <T>(...choices: T[]): T => {
    state = (state * 48_271) % 2_147_483_647;
    return choices[state % choices.length]!;
  };
}

/** Returns the route's codes in order, with random other actions among them and after them. */
function randomActions(pick: ReturnType<typeof picker>): Guess[] {
  let count = 0;
  const other = (): Guess => {
    const clue = OTHER_CLUES[count++]!;
    return pick<Guess>(
      { answer: pick(...ROUTE) },
      { answer: pick(...ROUTE) },
      { clue, answer: 'typed' },
      { clue, answer: 'typed' },
      { clue, position: { lat: 1, lon: 2, accuracy_m: 3 } },
      { clue, photo: new Blob([`photo-of-${clue}`]) },
      { clue, hint: 'h' },
      { clue, skip: true },
    );
  };
  const others = () => Array.from({ length: pick(0, 1, 2, 3) }, other);
  return [...ROUTE.flatMap((answer) => [...others(), pick(true, true, true, false) ? { answer } : other()]), other()];
}

const seeds = Array.from({ length: 30 }, (_, i) => i + 1);

test.each(seeds)('seed %d: losing the signal, and restores, do not change what is recorded', async (seed) => {
  const pick = picker(seed);
  const actions = randomActions(pick);
  const finishes = pick(true, true, false);

  // With a signal, the player sees each outcome before the next action.
  const expected = new Server();
  const connected = Object.assign(new Phone(expected), { finishes });
  for (const action of actions) {
    await connected.play(action);
    await connected.drain();
  }

  const server = new Server();
  const phone = Object.assign(new Phone(server), { finishes });
  const restores = seed % 2 === 0;
  for (const action of actions) {
    server.signal = pick('good', 'none', 'none', 'no responses');
    await phone.play(action);
    const event = pick('nothing', 'nothing', 'reload', 'wait', 'sync', 'restore');
    if (event === 'reload') phone.reload();
    if (event === 'wait') await advance(pick(1000, COOLDOWN));
    if (event === 'sync' && server.signal === 'good') await phone.sync();
    if (event === 'restore' && restores) server.restore(pick(0, ...server.journal.keys()));
    await settle();
  }
  await phone.drain();

  expect(server.history()).toEqual(expected.history());
  const accepted = phone.entries().filter(({ status }) => status === 'accepted');
  expect(server.journal.map(({ key }) => key)).toEqual(accepted.map(({ key }) => key));
});

test('codes that were entered backwards without a signal solve only the first', async () => {
  const server = new Server();
  const phone = new Phone(server);
  server.signal = 'none';
  await phone.play(...['33', '32', '31', 'finish'].map((answer) => ({ answer })));
  await phone.drain();
  expect(server.journal.map(({ verdict }) => verdict)).toEqual(['incorrect', 'incorrect', 'correct', 'incorrect']);
});

describe('after a restore', () => {
  /** The backup has the first code, and lacks the second. */
  async function restored() {
    const server = new Server();
    const phone = new Phone(server);
    await phone.play({ answer: '31' }, { answer: '32' });
    server.restore(1);
    const answers = () => server.journal.map(({ type, answer }) => answer ?? type);
    return { server, phone, answers };
  }

  test('only what was lost is sent again, also if it was dismissed, and so is a purchase', async () => {
    const { server, phone, answers } = await restored();
    await phone.drain();
    await phone.outbox.sendInTurn(async () => {}, { key: 'bought', guess: { clue: 'c', buy: true }, player: '' });
    for (const { key } of phone.entries()) await phone.outbox.discard(key);
    expect(phone.entries()).toEqual([]);

    server.restore(1);
    await phone.play({ answer: '33' });
    expect(answers()).toEqual(['31']);
    await phone.drain();
    expect(answers()).toEqual(['31', '32', 'purchase', '33']);
    expect(phone.entries().map(({ resent }) => !!resent)).toEqual([true, true, false]);
  });

  describe.each(['reset', 'erased', 'expired'] as const)('nothing from before an event %s is sent', (type) => {
    test('if it follows the restore', async () => {
      const { server, phone, answers } = await restored();
      server.record('', { type });
      await phone.drain();
      expect(answers()).toEqual(['31', type]);
    });

    test('if it comes while the phone has lost its connection again', async () => {
      const { server, phone, answers } = await restored();
      await phone.sync({ lasts: false });
      server.record('', { type });
      await advance(MAX_BACKOFF);
      await phone.drain();
      expect(answers()).toEqual(['31', type]);
    });

    test('if the restore has undone it', async () => {
      const { server, phone, answers } = await restored();
      await phone.drain();
      server.record('', { type });
      await phone.sync();
      server.restore(1);
      await phone.drain();
      expect(answers()).toEqual(['31']);
    });
  });

  test('two phones that took turns get their solves back, whichever returns first', async () => {
    const server = new Server();
    const [ann, bob] = [new Phone(server), new Phone(server)];
    await ann.play({ answer: '31' });
    await bob.play({ answer: '32' });
    await ann.play({ answer: '33' });
    const before = server.history();
    server.restore(0);

    await bob.sync();
    expect([server.history(), bob.outbox.state.get().awaitsClue]).toEqual([[], true]);
    for (const phone of [ann, ann, bob, ann]) await phone.sync();
    expect(server.history()).toEqual(before);
  });

  test('the player can stop waiting for a teammate', async () => {
    const server = new Server();
    const [ann, bob] = [new Phone(server), new Phone(server)];
    await ann.play({ answer: '31' });
    await bob.play({ answer: '32' });
    server.restore(0);
    await bob.sync();
    await bob.outbox.stopAwaitingClues();
    await settle();
    expect(server.history()).toEqual(['submission 32 incorrect']);
  });

  test('after the end, lost actions become late play, which a second restore does not lose either', async () => {
    const server = new Server();
    const phone = new Phone(server);
    await phone.play({ answer: '31' }, { answer: '32' });
    server.closed = true;
    for (let i = 0; i < 2; i++) {
      server.restore(0);
      await phone.drain();
      expect(server.history()).toEqual(['late 31', 'late 32']);
      expect(phone.entries().map(({ problem }) => problem?.late)).toEqual([true, true]);
    }

    vi.setSystemTime(Date.now() + 1000);
    server.record('decision', { type: 'late_dismissed' });
    await phone.sync();
    expect(phone.entries()).toEqual([]);
  });

  test.each([false, true])(
    'a start and a purchase present their receipts; a teammate was first: %s',
    async (repeated) => {
      const server = new Server();
      const phone = new Phone(server);
      for (const [key, guess] of Object.entries({ start: { start: true }, buy: { clue: 'c', buy: true } })) {
        await phone.outbox.sendInTurn(async () => ({ receipt: `of ${key}` }), { key, guess, player: '' });
      }
      await phone.play({ answer: '31' });

      server.restore(0);
      await advance(1000);
      if (repeated) {
        server.record('second start', { type: 'started' });
        server.record('second purchase', { type: 'purchase', clue: 'c' });
      }
      await phone.drain();

      expect(server.receipts).toEqual(['of start', 'of buy']);
      expect(server.journal.slice(-3).map(({ type }) => type)).toEqual(['started', 'purchase', 'submission']);
    },
  );

  test('lost actions wait for a lost start', async () => {
    const { server, phone, answers } = await restored();
    server.started = false;
    await phone.sync();
    await advance(MAX_BACKOFF);
    server.started = true;
    await phone.drain();
    expect(answers()).toEqual(['31', '32']);
  });
});

describe('what is kept is limited', () => {
  const now = Date.parse('2030-01-31');
  const joined: ServerState = { session: 'joined', clues: [], timeline: [] };
  const entry = (age: number, fields: Partial<StoredEntry> = {}) => {
    const at = now - age;
    return { status: 'accepted', claimedAt: new Date(at).toJSON(), receipt: { at }, ...fields } as StoredEntry;
  };

  test('in number and in age, unless it was never sent', () => {
    const unsent = entry(MAX_ACCEPTED_AGE + 1, { status: 'queued', receipt: undefined });
    const many = Array.from({ length: MAX_ACCEPTED + 1 }, (_, i) => entry(1000 - i));
    expect(obsolete([unsent, ...many], joined, now)).toEqual([many[0]]);
    const old = entry(MAX_ACCEPTED_AGE + 1);
    expect(obsolete([old, entry(MAX_ACCEPTED_AGE)], joined, now)).toEqual([old]);
  });

  test("by the hunt's retention once the session has ended", () => {
    const hunt = { privacy: { retain: '1h' } } as Hunt;
    const entries = [entry(3_600_000), entry(60_000)];
    expect(obsolete(entries, { ...joined, hunt }, now)).toEqual([]);
    expect(obsolete(entries, { ...joined, session: 'expired', hunt }, now)).toEqual([entries[0]]);
  });

  test('in the size of its photos', () => {
    const photos = [3, 2, 1].map((age) => entry(age, { hasPhoto: true, photoSize: MAX_ACCEPTED_BYTES / 2 }));
    expect(excessPhotos(photos)).toEqual([photos[0]]);
  });
});

test('a lost scan keeps its clue, and a lost finish waits for the solves of teammates', () => {
  const resend = (entry: object) => ({ ...entry, ...asResent(entry as StoredEntry) }) as StoredEntry;
  const state = (solves: number) => ({ team: { solves }, clues: [{ id: 'home' }] }) as ServerState;

  expect(resend({ guess: { answer: '33' }, result: { verdict: 'incorrect' } }).countedFor).toBe('-');
  const finish = resend({ guess: { answer: 'f' }, result: { clue: 'home' }, receipt: { solves: 2 } });
  expect([finish.countedFor, awaitsClue(finish, state(1)), awaitsClue(finish, state(2))]).toEqual([
    'home',
    true,
    false,
  ]);
});

test('a lost skip waits for an arrival only if it had followed one', () => {
  const state = (arrive?: object) => ({ clues: [{ id: 'oak', arrive }] }) as ServerState;
  const [away, arrived] = [state({ by: 'station' }), state()];
  const guess = { clue: 'oak', skip: true };
  const resend = (server: ServerState) => {
    const entry = { guess, receipt: { withoutTask: skipsWithoutTask(guess, server) } } as StoredEntry;
    return { ...entry, ...asResent(entry) };
  };

  expect(awaitsClue(resend(away), away)).toBe(false);
  expect([awaitsClue(resend(arrived), away), awaitsClue(resend(arrived), arrived)]).toEqual([true, false]);
});
