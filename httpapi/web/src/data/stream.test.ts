import { beforeEach, expect, test, vi } from 'vitest';
import { baseUrl } from './api';
import { CONNECT_TIMEOUT, EventStream, LEADER_TIMEOUT, POLL_INTERVAL, SILENCE_TIMEOUT } from './stream';
import { MAX_BACKOFF } from './task';
import { advance, htmlPage, networkError, openTab, problem, serve, settle, uniqueName } from './testing';

let connections: { lastId: string | null; open: boolean; write(text: string): Promise<void>; end(): void }[];
let fault: (() => Response) | undefined;
let hunt: string;

beforeEach(() => {
  [connections, fault, hunt] = [[], undefined, uniqueName()];
  serve(({ headers, signal }) => {
    if (fault) return fault();
    const start = (body: ReadableStreamDefaultController) => {
      const connection = {
        lastId: headers.get('Last-Event-ID'),
        open: true,
        write: (text: string) => (body.enqueue(new TextEncoder().encode(text)), settle()),
        end: () => body.close(),
      };
      signal.addEventListener('abort', () => ((connection.open = false), body.error()));
      connections.push(connection);
    };
    return new Response(new ReadableStream({ start }), { headers: { 'Content-Type': 'text/event-stream' } });
  });
});

const event = (seq: number) => `id: ${seq}\nevent: team\ndata: {"seq":${seq}}\n\n`;

async function open() {
  const tab = openTab();
  const stream = new EventStream(hunt, tab.signal);
  const updates: (string | number)[] = [];
  stream.subscribe((update) => updates.push(update.type === 'team' ? update.data.seq : update.type));
  stream.follow('red');
  await settle();
  return { stream, updates, close: () => tab.abort() };
}

test('an event arrives once wherever its text is split, and a truncated event is requested again', async () => {
  const { updates } = await open();
  await connections[0]!.write(`:\n\nretry: 5\n\n${event(1)}`);
  for (const character of 'id: 2\r\nevent: team\r\ndata: {"seq":\r\ndata:2}\r\n\r\n') {
    await connections[0]!.write(character);
  }
  await connections[0]!.write(`event: leaderboard\ndata: {}\n\n${event(3).slice(0, -1)}`);
  connections[0]!.end();
  await advance(1000);

  expect(updates).toEqual([1, 'reset', 2, 'leaderboard']);
  expect(connections[1]!.lastId).toBe('2');
});

test('a new stream causes a reload, and a resumed one does not', async () => {
  const { stream, updates } = await open();
  expect(stream.connection.get()).toBe('connecting');
  await connections[0]!.write(event(1));
  expect(stream.connection.get()).toBe('live');
  connections[0]!.end();
  await advance(1000);
  await connections[1]!.write(event(2));
  expect(connections.map(({ lastId }) => lastId)).toEqual([null, '1']);
  expect(updates).toEqual([1, 'reset', 2]);
});

test('a reset that names the omitted events counts as those events, and not as a reload', async () => {
  const { updates } = await open();
  await connections[0]!.write(event(1));
  await connections[0]!.write('event: reset\ndata: {"types":["progress","inbox"]}\n\n');
  await connections[0]!.write('event: reset\ndata: {}\n\n');
  expect(updates).toEqual([1, 'reset', 'progress', 'inbox', 'reset']);
});

test('heartbeats keep a stream, and silence ends it', async () => {
  await open();
  for (let i = 0; i < 5; i++) {
    await connections[0]!.write(':\n\n');
    await advance(SILENCE_TIMEOUT - 1000);
  }
  expect(connections).toHaveLength(1);
  await advance(2000);
  expect(connections.map(({ open }) => open)).toEqual([false, true]);
});

test.each([
  ['a network error', networkError],
  ['503', () => problem(503, 'unavailable')],
  ['a captive portal', () => htmlPage(200)],
])('after %s it polls, and reconnects with backoff', async (_, respond) => {
  const counted = (fault = vi.fn(respond));
  const { updates } = await open();
  await advance(60_000);
  expect(counted.mock.calls.length).toBeLessThan(15);
  expect(updates.length).toBeGreaterThanOrEqual(Math.floor(60_000 / POLL_INTERVAL / 1.25));
  fault = undefined;
  await advance(MAX_BACKOFF);
  expect(connections).not.toHaveLength(0);
});

test('behind a proxy that buffers the stream, it polls', async () => {
  const { stream, updates } = await open();
  await advance(CONNECT_TIMEOUT + POLL_INTERVAL);
  expect(stream.connection.get()).not.toBe('live');
  expect(updates).toContain('reset');
});

test('tabs share one connection, and another tab resumes it', async () => {
  const first = await open();
  await connections[0]!.write(event(1));
  const second = await open();
  expect(second.stream.connection.get()).toBe('live');
  await connections[0]!.write(event(2));
  expect(connections).toHaveLength(1);

  first.close();
  await settle();
  await connections[1]!.write(event(3));
  expect(connections[1]!.lastId).toBe('2');
  expect(second.updates).toEqual([2, 3]);
});

test('a frozen tab loses the connection to another', async () => {
  void navigator.locks.request(`cairn events ${baseUrl} ${hunt} red`, {}, () => new Promise(() => {})).catch(() => {});
  await open();
  await advance(LEADER_TIMEOUT - 1);
  expect(connections).toHaveLength(0);
  await advance(2);
  expect(connections).toHaveLength(1);
});

test('without Web Locks, each tab has its own connection and gets each event once', async () => {
  vi.stubGlobal('navigator', {});
  const tabs = [await open(), await open()];
  for (const connection of connections) await connection.write(event(1));
  for (const { updates } of tabs) expect(updates).toEqual([1, 'reset']);
});

test('a hidden page closes the stream, and reloads when it is shown', async () => {
  const document = Object.assign(new EventTarget(), { visibilityState: 'visible' });
  vi.stubGlobal('document', document);
  const { updates } = await open();
  await connections[0]!.write(event(1));
  const become = (visibilityState: string) => {
    Object.assign(document, { visibilityState }).dispatchEvent(new Event('visibilitychange'));
  };
  become('hidden');
  await advance(120_000);
  expect(connections.map(({ open }) => open)).toEqual([false]);
  become('visible');
  await settle();
  expect(connections[1]!.lastId).toBe('1');
  expect(updates).toEqual([1, 'reset', 'reset']);
});
