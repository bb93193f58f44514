import { beforeEach, expect, test, vi } from 'vitest';
import type { Connection, GameState } from '../data/model';
import { Cell } from '../data/observable';
import { asShown, Outbox } from '../data/outbox';
import {
  advance,
  json,
  networkError,
  openTab,
  outboxOptions,
  problem,
  serve,
  settle,
  uniqueName,
} from '../data/testing';
import type { Action, Output } from './engine-protocol';
import { Overlay, SERVER_WAIT } from './overlay';
import type { Base } from './storage';

/** The state of a trail whose clues 0, 1, … are worth one point each. */
function trail(score: number): GameState {
  const clue = (i: number) => ({ id: `${i}`, state: i < score ? 'solved' : 'open', value: 1, hints: [] });
  const clues = Array.from({ length: score + 1 }, (_, i) => clue(i));
  return { hunt: { version: 1 }, team: { score }, clues, rounds: [], timeline: [] } as unknown as GameState;
}

function baseOf(keys: string[], { paused = false, opensAt = 0 } = {}): Base {
  return { accepted: [], huntVersion: 1, checkpoint: { data: JSON.stringify({ keys, paused, opensAt }) } } as never;
}

async function evaluate(base: Base, actions: Action[]): Promise<Output> {
  const { keys, paused, opensAt } = JSON.parse(base.checkpoint.data);
  const outcomes = actions.map((action) => {
    const { key } = action;
    if (keys.includes(key)) return { key, state: 'contained' };
    if (paused) return { key, state: 'rejected', problem: { code: 'hunt_paused' } };
    if (!('guess' in action)) return { key, state: 'judged' };
    if (action.guess.no_finish) return { key, state: 'rejected', problem: { code: 'would_finish' } };
    keys.push(key);
    return { key, state: 'judged', submission: { verdict: 'correct' } };
  });
  const { team, clues, timeline } = trail(keys.length);
  const next_change_at = opensAt > Date.now() ? new Date(opensAt).toISOString() : undefined;
  if (opensAt && !next_change_at) clues.push({ ...clues[0]!, id: 'timed' });
  return { team, timeline, outcomes, clues: { clues, rounds: [], next_change_at } } as never;
}

let owner: string;
let recorded: string[];
let sent: Record<string, unknown>[];
let fault: ((url: string) => Response | Promise<Response> | undefined) | undefined;

const hang = () => new Promise<never>(() => {});

beforeEach(() => {
  owner = uniqueName();
  recorded = [];
  sent = [];
  fault = undefined;
  serve(async (request) => {
    const failure = fault?.(request.url);
    if (failure) return failure;
    if (request.url.includes('/media')) return json({ id: 'hash' }, 201);
    const key = request.headers.get('Idempotency-Key')!;
    sent.push(await request.json());
    recorded.push(key);
    return json({ key, clue: sent.at(-1)!.clue, verdict: 'correct' });
  });
});

function open(status: Connection) {
  if (status === 'offline') fault = networkError;
  const tab = openTab();
  const stopped = tab.signal;
  const outbox = new Outbox(outboxOptions(owner, stopped));
  const inputs = { server: new Cell(trail(0)), connection: new Cell(status), base: new Cell(baseOf([])), outbox };
  /** Every score that the screen showed. */
  const scores: number[] = [];
  const changed = () => {
    const { score } = overlay.state().team!;
    if (score !== scores.at(-1)) scores.push(score);
  };
  const reread = async () => {
    if (fault) return hang();
    inputs.server.set(trail(recorded.length));
    return true;
  };
  const overlay: Overlay = new Overlay({ ...inputs, stopped, evaluate, changed, reread });
  const play = async (...guesses: object[]) => {
    for (const guess of guesses) await outbox.add(guess, '', { contact: 'c', phone: 'p', since: 0 });
    await settle();
  };
  return { ...inputs, tab, overlay, scores, play };
}

test('a server that responds in time is not anticipated, but one that hangs is', async () => {
  const phone = open('live');
  await phone.play({ clue: '0' });
  fault = hang;
  await phone.play({ clue: '1' });
  expect(phone.scores).toEqual([0]);
  await advance(SERVER_WAIT + 1);
  expect(phone.overlay.entries().map((entry) => entry.provisional?.result?.verdict)).toEqual([undefined, 'correct']);
  expect(phone.scores).toEqual([0, 2]);
});

test('a hidden tab leaves judging to the visible one', async () => {
  const phone = open('offline');
  await settle();
  const document = { visibilityState: 'hidden' };
  vi.stubGlobal('document', document);
  await phone.play({ clue: '0' });
  expect(phone.overlay.pending()).toEqual([]);
  document.visibilityState = 'visible';
  await phone.overlay.update();
  expect(phone.scores).toEqual([0, 1]);
});

test('the state survives a restart, and never goes back while the outbox drains', async () => {
  const before = open('offline');
  await before.play({ clue: '0' }, { clue: '1' }, { clue: '2' });
  before.tab.abort();
  const phone = open('offline');
  await settle();

  fault = () => (recorded.length < 2 ? undefined : networkError());
  phone.connection.set('live');
  await phone.outbox.flush();
  phone.server.set(trail(1));
  expect(await phone.overlay.accepts(baseOf(recorded, { paused: true }))).toBe(false);
  expect(await phone.overlay.accepts(baseOf(recorded))).toBe(true);
  phone.base.set(baseOf(recorded));
  await settle();
  fault = undefined;
  await phone.outbox.flush();
  await settle();
  expect(phone.scores).toEqual([3]);
  expect(phone.overlay.state()).toBe(phone.server.get());
});

test("a teammate's progress that the checkpoint lacks is kept", async () => {
  const phone = open('offline');
  phone.server.set(trail(2));
  await phone.play({ clue: '0' });
  expect(phone.scores).toEqual([2]);
  expect(phone.overlay.state().clues).toEqual(trail(2).clues);
});

test.each<Connection>(['offline', 'live'])('a clue opens by time while a silent connection is %s', async (status) => {
  fault = hang;
  const phone = open(status);
  phone.base.set(baseOf([], { opensAt: Date.now() + 900 }));
  await advance(899);
  expect(phone.overlay.state().clues).toHaveLength(1);
  await advance(SERVER_WAIT + 2);
  expect(phone.overlay.state().clues).toHaveLength(2);
});

test('a chain stays in order behind an upload and a wait, and ends with a finish confirmed offline', async () => {
  const phone = open('offline');
  await phone.play({ clue: '0', photo: new Blob(['jpeg']) }, { clue: '1', hint: 'h' }, { clue: '2', skip: true });
  await phone.play({ clue: '3' }, { answer: 'END' });
  const finish = () => asShown(phone.overlay.entries().at(-1)!);
  expect(finish().problem?.code).toBe('would_finish');
  await phone.outbox.answerFinish(finish().key, true);
  await settle();
  expect(finish().result?.verdict).toBe('correct');

  fault = (url) => (url.endsWith('/skips') ? problem(409, 'skip_not_available', { retry_after_ms: 5000 }) : undefined);
  await phone.outbox.flush();
  await settle();
  expect(sent).toHaveLength(2);
  fault = undefined;
  await advance(5001);
  expect(sent.map(({ clue, answer }) => clue ?? answer)).toEqual(['0', '1', '2', '3', 'END']);
  expect(sent.every((body) => body.claimed_at && body.contact && body.phone && !body.no_finish)).toBe(true);
});
