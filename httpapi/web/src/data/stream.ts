/** A hunt's event stream, shared by the visible tabs of a browser. */

import { createParser } from 'eventsource-parser';
import { baseUrl, reachable } from './api';
import { isVisible, onEnvironmentChange, openChannel, sleep, withLock } from './browser';
import { credentials } from './credentials';
import type { Connection, TeamEvent } from './model';
import { Cell } from './observable';
import { backoff } from './task';

/** Milliseconds without a byte after which a stream counts as dead. The server writes at once, then every 15 s. */
export const CONNECT_TIMEOUT = 10_000;
export const SILENCE_TIMEOUT = 35_000;
/** Milliseconds without a message after which the tab that reads the stream counts as frozen. */
export const LEADER_TIMEOUT = 45_000;
/** The mean time between reloads while there is no stream, in milliseconds. */
export const POLL_INTERVAL = 10_000;

/** "reset" means that events may have been missed, so that everything must be read again. */
export type Update =
  | { type: 'reset' | 'outdated' | 'notice' }
  | { type: 'leaderboard'; data?: { divisions?: string[] } }
  | { type: 'progress'; data: { team?: string; clue?: string; attempts?: number } }
  | { type: 'hunt'; data: { version: number; state: string } }
  | { type: 'team'; data: TeamEvent }
  | { type: 'submission' | 'inbox'; data: { team?: string } };

const UPDATE_TYPES = ['reset', 'outdated', 'notice', 'leaderboard', 'progress', 'hunt', 'team', 'submission', 'inbox'];

interface ServerEvent {
  type?: string;
  id?: string;
  data: string;
}

type Status = 'connecting' | 'live' | 'down';

/** The leader sends its status with every chunk. A tab that starts to follow sends no status, to ask for it. */
type Message = { status?: Status; events?: ServerEvent[] };

/**
 * The tab that holds a Web Lock reads the stream and forwards it, because HTTP/1.1 allows six connections to a host.
 * A hidden tab neither reads nor follows, because phones end its connections without an error; it gets a reset when
 * it is shown. While the stream is down, periodic resets make the subscribers poll.
 */
export class EventStream {
  readonly connection = new Cell<Connection>('connecting');
  private readonly listeners = new Set<(update: Update) => void>();
  private status: Status = 'down';
  private identity?: string;
  private lastId?: string;
  private session = new AbortController();

  constructor(
    private readonly hunt: string,
    stopped: AbortSignal,
    /** The query of the stream's URL, with its question mark. */
    private readonly query = '',
  ) {
    onEnvironmentChange(() => this.restart(), stopped);
    const unsubscribe = reachable.subscribe(() => this.setStatus(this.status));
    stopped.addEventListener('abort', () => {
      unsubscribe();
      this.session.abort();
    });
  }

  subscribe(listener: (update: Update) => void): () => void {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  }

  /** Opens the stream, which is shared with tabs of the same identity. Without an identity it closes it. */
  follow(identity: string | undefined): void {
    if (identity === this.identity) return;
    this.identity = identity;
    this.lastId = undefined;
    this.open();
  }

  /** Replaces the connection without waiting for a timeout or a backoff. */
  restart(): void {
    this.open();
    if (isVisible()) this.emit({ type: 'reset' });
  }

  private open(): void {
    this.session.abort();
    this.session = new AbortController();
    const active = this.identity !== undefined && isVisible();
    this.setStatus(active ? 'connecting' : 'down');
    if (!active) return;
    void this.share(`cairn events ${baseUrl} ${this.hunt} ${this.identity}`, this.session.signal);
    void this.poll(this.session.signal);
  }

  private async poll(closed: AbortSignal): Promise<void> {
    for (;;) {
      await sleep(POLL_INTERVAL * (0.75 + Math.random() / 2), closed);
      if (closed.aborted) return;
      if (this.status !== 'live') this.emit({ type: 'reset' });
    }
  }

  /** Follows the leader until this tab gets the lock, and then leads. */
  private async share(name: string, closed: AbortSignal): Promise<void> {
    let leading = false;
    let waiting = new Watchdog(closed);
    const post = openChannel<Message>(
      name,
      (message) => {
        if (leading && !message.status) post({ status: this.status });
        if (leading || !message.status || !navigator.locks) return;
        waiting.expect(LEADER_TIMEOUT);
        this.receive(message);
      },
      closed,
    );
    post({});
    for (let steal = false; !closed.aborted;) {
      waiting = new Watchdog(closed);
      waiting.expect(LEADER_TIMEOUT);
      const led: boolean = await withLock(name, { signal: waiting.signal, steal }, async (lost) => {
        leading = true;
        const term = new Watchdog(closed, lost);
        await this.lead(term.signal, (message) => {
          this.receive(message);
          post(message);
        });
        leading = false;
      });
      waiting.cancel();
      steal = !led;
    }
  }

  private async lead(ended: AbortSignal, publish: (message: Message) => void): Promise<void> {
    for (let failures = 0; !ended.aborted; failures++) {
      const began = Date.now();
      const watchdog = new Watchdog(ended);
      const retryAfter = await this.read(watchdog, publish).catch(() => 0);
      watchdog.cancel();
      if (ended.aborted) return;
      // A stream that ends as soon as it opens must not reset the backoff.
      if (this.status === 'live' && Date.now() - began > CONNECT_TIMEOUT) failures = 0;
      publish({ status: 'down' });
      await sleep(backoff(failures, retryAfter), ended);
    }
  }

  /**
   * Reads one connection to its end. It returns the milliseconds of a Retry-After header, or 0. EventSource is not used,
   * because it hides the heartbeat comments, and gives up after a response other than 200.
   */
  private async read(watchdog: Watchdog, publish: (message: Message) => void): Promise<number> {
    watchdog.expect(CONNECT_TIMEOUT);
    const response = await fetch(`${baseUrl}/v1/hunts/${this.hunt}/events${this.query}`, {
      headers: { ...credentials(), Accept: 'text/event-stream', ...(this.lastId && { 'Last-Event-ID': this.lastId }) },
      signal: watchdog.signal,
      cache: 'no-store',
    });
    if (!response.ok || !response.headers.get('Content-Type')?.startsWith('text/event-stream')) {
      if (response.status === 400) this.lastId = undefined;
      // The session may have ended, which a reload will find.
      if ([401, 403, 404].includes(response.status)) this.emit({ type: 'reset' });
      return Math.min(Number(response.headers.get('Retry-After')) * 1000 || 0, SILENCE_TIMEOUT / 2);
    }

    const reader = response.body!.getReader();
    const decoder = new TextDecoder();
    const parsed: ServerEvent[] = [];
    const parser = createParser({ onEvent: ({ event, id, data }) => parsed.push({ type: event, id, data }) });
    for (let resumed = !!this.lastId; ;) {
      const { done, value } = await reader.read();
      if (done || watchdog.signal.aborted) return 0;
      watchdog.expect(SILENCE_TIMEOUT);
      parser.feed(decoder.decode(value, { stream: true }));
      const events = parsed.splice(0);
      // A new stream covers only what happens after its first event.
      if (!resumed && events.length > 0) events.push({ type: 'reset', data: '{}' });
      resumed ||= events.length > 0;
      publish({ status: 'live', events });
    }
  }

  private receive({ status, events }: Message): void {
    if (events) reachable.set(true);
    this.setStatus(status!);
    for (const { type, id, data } of events ?? []) {
      this.lastId = id ?? this.lastId;
      if (!UPDATE_TYPES.includes(type!)) continue;
      const parsed = JSON.parse(data) as { types?: string[] };

      // A busy hunt omits the events of play, and sends a reset with their types every few seconds. Each type counts as
      // an event of any team, so that only what follows play is read again.
      const omitted = type === 'reset' ? parsed.types : undefined;
      if (omitted) for (const type of omitted) this.emit({ type, data: {} } as Update);
      else this.emit({ type, data: parsed } as Update);
    }
  }

  private setStatus(status: Status): void {
    this.status = status;
    if (reachable.get() === false) this.connection.set('offline');
    else if (status === 'down') this.connection.set(reachable.get() ? 'polling' : 'connecting');
    else this.connection.set(status);
  }

  private emit(update: Update): void {
    for (const listener of [...this.listeners]) listener(update);
  }
}

/** A signal that is aborted with any of its parents, or when a deadline passes. */
class Watchdog {
  private readonly controller = new AbortController();
  readonly signal = this.controller.signal;
  private timer?: ReturnType<typeof setTimeout>;

  constructor(...parents: AbortSignal[]) {
    for (const parent of parents) {
      if (parent.aborted) this.cancel();
      parent.addEventListener('abort', this.cancel, { signal: this.signal });
    }
  }

  /** Replaces the deadline with one in so many milliseconds. */
  expect(ms: number): void {
    clearTimeout(this.timer);
    this.timer = setTimeout(this.cancel, ms);
  }

  cancel = (): void => {
    clearTimeout(this.timer);
    this.controller.abort();
  };
}
