/** The connection on which a team's state arrives: a WebSocket, or long polling where that fails. */

import { api, ApiError, asApiError, baseUrl, body, forgetNode, reachable, REQUEST_TIMEOUT, withTimeout } from './api';
import { isVisible, onEnvironmentChange, sleep } from './browser';
import type { Changes, Connection, Schemas, Submission } from './model';
import { Mover } from './move';
import { Cell } from './observable';
import { preferredLanguages } from './page';
import { backoff } from './task';

/** Milliseconds without a message after which a socket counts as dead. The server sends one at least every 15 s. */
export const SILENCE_TIMEOUT = 35_000;
export const CONNECT_TIMEOUT = 8000;
/** The server holds a poll for 20 s, and a large response needs time on a slow link. */
const POLL_TIMEOUT = 60_000;
/** After a socket has ended, the backoff starts at this many failures, which spreads the phones of a dead node. */
const FIRST_FAILURE = 2;
/**
 * Milliseconds after the end of a socket in which the page waits for the next one, and avoids other connections. A
 * node lets the phones of a dead node wait for this long.
 */
export const RECONNECT_TIME = 20_000;
/** How many handshakes may fail in that time. A load balancer needs a moment to notice that a node is dead. */
export const RECONNECT_ATTEMPTS = 3;
/** How many milliseconds a guess waits for the next socket. */
export const SOCKET_WAIT = 4000;

export interface SyncListener {
  /** Returns the version of the copy that the next changes apply to. A partial copy is dropped unless it has one. */
  resume(): string | undefined;
  changes(changes: Changes): void;
  leaderboard(changes: Schemas['LeaderboardChanges']): void;
  /** The leaderboard has been unavailable since a time, in milliseconds. */
  outdated(since: number): void;
  failed(error: ApiError): void;
}

/** Closes a socket without calling its handlers again. */
function discard(socket: WebSocket): void {
  socket.onopen = socket.onmessage = socket.onclose = null;
  socket.close();
}

/**
 * Reads at most one socket or poll at a time, so changes arrive in order. A hidden page has none, because phones end its
 * connections without an error.
 */
export class Sync {
  readonly connection = new Cell<Connection>('connecting');
  /** Whether the connection has delivered the whole state, and has not ended or failed since. */
  readonly current = new Cell(false);
  private team?: string;
  private watched: Schemas['Watch'] = { size: 0 };
  private session = new AbortController();
  /** Set once it has delivered a message. */
  private socket?: WebSocket;
  private polling = false;
  /** Set from the end of a socket until the next is current or has failed, or a guess has waited for too long. */
  private reconnection?: AbortController;
  /** Ends the backoff before the next handshake. */
  private pause?: AbortController;
  /** The guesses that await their result, by key. */
  private readonly guesses = new Map<string, (result?: Schemas['SubmitResult']) => void>();
  /** The version of the copy, unless further parts of some changes are due. */
  private version?: string;
  private readonly mover = new Mover();

  constructor(
    private readonly hunt: string,
    private readonly listener: SyncListener,
    private readonly stopped: AbortSignal,
  ) {
    onEnvironmentChange(() => this.restart(), stopped);
    const unsubscribe = reachable.subscribe(() => {
      this.showStatus();
      if (reachable.get()) this.endBackoff();
    });
    stopped.addEventListener('abort', () => {
      unsubscribe();
      this.session.abort();
    });
  }

  /** Follows a team, or none. */
  follow(team: string | undefined): void {
    if (team === this.team) return;
    this.team = team;
    this.restart();
  }

  /** Replaces the connection without waiting for a timeout or a backoff. Its first changes come from a fresh read. */
  restart(): void {
    this.session.abort();
    this.session = new AbortController();
    this.polling = false;
    this.endReconnection();
    this.current.set(false);
    this.showStatus();
    if (this.team && isVisible() && !this.stopped.aborted) void this.run(this.team, this.session.signal);
  }

  /** Connects now if the page is waiting to try again. Call it when another request has shown that the server is back. */
  endBackoff(): void {
    this.pause?.abort();
  }

  /** Selects the leaderboard that sockets deliver. A size of 0 selects none. */
  watch(watch: Schemas['Watch']): void {
    this.watched = watch;
    this.socket?.send(JSON.stringify({ watch }));
  }

  /** Sends a guess on the team's socket, or returns undefined if there is none. It rejects with an ApiError. */
  submit(team: string, key: string, guess: Schemas['NewSubmission']): Promise<Submission> | undefined {
    // The first state may show a restore, after which other guesses have to be sent first.
    if (!this.socket || !this.current.get() || team !== this.team) return undefined;
    this.socket.send(JSON.stringify({ submit: { key, guess } }));
    const timer = setTimeout(() => {
      forgetNode();
      this.restart();
    }, REQUEST_TIMEOUT);
    return new Promise((resolve, reject) =>
      this.guesses.set(key, (result) => {
        clearTimeout(timer);
        this.guesses.delete(key);
        if (result?.submission) resolve(result.submission);
        else reject(result?.problem ? new ApiError(result.problem) : asApiError(undefined));
      }),
    );
  }

  /**
   * Resolves once a guess should be sent. While a socket is being replaced, a request would need a second connection,
   * which waits in the same queue of the node. So the next handshake begins now, and gets SOCKET_WAIT.
   */
  async awaitSocket(): Promise<void> {
    if (!this.reconnection) return;
    this.endBackoff();
    await sleep(SOCKET_WAIT, this.reconnection.signal);
    this.endReconnection();
  }

  private endReconnection(): void {
    this.reconnection?.abort();
    this.reconnection = undefined;
  }

  private async run(team: string, ended: AbortSignal): Promise<void> {
    // What is left of a reconnection: its handshakes, and its time.
    let attempts = 0;
    let until = 0;

    for (let failures = 0; !ended.aborted;) {
      const began = Date.now();
      const worked = await this.readSocket(team, Math.max(CONNECT_TIMEOUT, until - began), ended);
      if (ended.aborted) return;
      if (worked && Date.now() - began > CONNECT_TIMEOUT) failures = 0;
      const wait = backoff(failures + FIRST_FAILURE);

      if (worked) {
        this.mover.reset();
        attempts = RECONNECT_ATTEMPTS;
        until = Date.now() + RECONNECT_TIME;
        this.reconnection ??= new AbortController();
        failures++;
        await this.pauseFor(wait);
        continue;
      }

      this.endReconnection();
      if (--attempts > 0 && Date.now() < until) {
        // Sockets have worked on this network, so their node has probably gone, and another will accept one.
        await this.pauseFor(backoff(FIRST_FAILURE));
      } else {
        // A browser does not say why a handshake has failed. A poll does, or else shows that only sockets are blocked.
        until = 0;
        failures++;
        await this.poll(team, Date.now() + wait, ended);
      }
    }
  }

  private pauseFor(milliseconds: number): Promise<void> {
    this.pause = new AbortController();
    return sleep(milliseconds, this.pause.signal);
  }

  private openSocket(team: string, version = ''): WebSocket {
    const query = new URLSearchParams({ version });
    if (preferredLanguages[0]) query.set('lang', preferredLanguages.join());
    return new WebSocket(`${baseUrl.replace('http', 'ws')}/v1/hunts/${this.hunt}/teams/${team}/socket?${query}`);
  }

  /**
   * Reads one socket to its end, and reports whether it has delivered a message. The timeout is for its handshake.
   * After a move to the team's leader, it continues with the new socket.
   */
  private readSocket(team: string, timeout: number, ended: AbortSignal): Promise<boolean> {
    return new Promise((resolve) => {
      let socket = this.openSocket(team, this.listener.resume());
      const closed = new AbortController();
      const end = () => {
        clearTimeout(timer);
        ended.removeEventListener('abort', end);
        closed.abort();
        discard(socket);
        resolve(this.socket === socket);
        if (this.socket === socket) this.current.set(false);
        this.socket = undefined;
        for (const settle of [...this.guesses.values()]) settle();
        this.showStatus();
      };
      const timeOut = () => {
        forgetNode();
        end();
      };
      let timer = setTimeout(timeOut, timeout);
      const expectMessage = () => {
        clearTimeout(timer);
        timer = setTimeout(timeOut, SILENCE_TIMEOUT);
      };

      const read = ({ data }: MessageEvent) => {
        expectMessage();
        if (this.socket !== socket) this.adopt(socket);
        const message: Schemas['ServerMessage'] = JSON.parse(data);
        this.receive(message);
        if (!message.leader) return;
        void this.mover.advise(message.leader, closed.signal, () => this.move(team, closed.signal, replace));
      };
      const replace = (next: WebSocket, first: MessageEvent) => {
        discard(socket);
        socket = next;
        socket.onclose = end;
        socket.onmessage = read;
        read(first);
      };

      ended.addEventListener('abort', end);
      socket.onclose = end;
      socket.onopen = expectMessage;
      socket.onmessage = read;
    });
  }

  /**
   * Opens a second socket, and reports whether it has passed that to `replace`, with its first message. Until then the
   * present socket stays in use, so a phone whose signal is too weak for a handshake loses nothing.
   */
  private async move(
    team: string,
    ended: AbortSignal,
    replace: (socket: WebSocket, first: MessageEvent) => void,
  ): Promise<boolean> {
    const { version } = this;
    if (!version) return false;

    const socket = this.openSocket(team, version);
    return new Promise((resolve) => {
      const finish = (first?: MessageEvent) => {
        clearTimeout(timer);
        ended.removeEventListener('abort', abandon);
        if (first) replace(socket, first);
        else discard(socket);
        resolve(!!first);
      };
      const abandon = () => finish();
      const timer = setTimeout(() => {
        forgetNode();
        abandon();
      }, CONNECT_TIMEOUT);

      ended.addEventListener('abort', abandon);
      socket.onclose = abandon;
      socket.onmessage = (first) => {
        // The new socket's changes apply only to the copy of its handshake, and a result arrives only on the socket of
        // its guess. If the team has played in the meantime, a later attempt is simpler than reconciling the two.
        const undisturbed = this.version === version && this.guesses.size === 0;
        if (undisturbed && 'state' in JSON.parse(first.data)) finish(first);
        else abandon();
      };
    });
  }

  private adopt(socket: WebSocket): void {
    this.socket = socket;
    this.polling = false;
    this.current.set(false);
    if (this.watched.size > 0) this.watch(this.watched);
    reachable.set(true);
    this.showStatus();
  }

  private receive({ state, leaderboard, outdated, result, error }: Schemas['ServerMessage']): void {
    if (state) this.deliver(state);
    if (leaderboard) this.listener.leaderboard(leaderboard);
    if (outdated) this.listener.outdated(Date.parse(outdated.since));
    if (result) this.guesses.get(result.key)?.(result);
    if (error) this.listener.failed(new ApiError(error));
  }

  private deliver(changes: Changes): void {
    this.version = changes.more ? undefined : changes.version;
    this.listener.changes(changes);
    if (changes.more) return;
    this.current.set(true);
    this.endReconnection();
  }

  /** Polls until a time has passed and the copy is complete. After an error it waits for that time. */
  private async poll(team: string, until: number, ended: AbortSignal): Promise<void> {
    this.polling = true;
    this.showStatus();
    try {
      for (let more = true; more || Date.now() < until;) {
        const params = { path: { hunt: this.hunt, team }, query: { version: this.listener.resume() } };
        const options = { params, signal: ended, ...withTimeout(POLL_TIMEOUT) };
        const changes = await body(api.GET('/v1/hunts/{hunt}/teams/{team}/changes', options));
        if (ended.aborted) return;
        if (!changes.version) throw new Error('the response is not from a node'); // a captive portal may send JSON
        this.deliver(changes);
        more = !!changes.more;
      }
    } catch (error) {
      if (ended.aborted) return;
      this.current.set(false);
      this.listener.failed(asApiError(error));
      await this.pauseFor(until - Date.now() + (asApiError(error).problem.retry_after_ms ?? 0));
    }
  }

  private showStatus(): void {
    if (this.socket) this.connection.set('live');
    else if (reachable.get() === false) this.connection.set('offline');
    else this.connection.set(this.polling && reachable.get() ? 'polling' : 'connecting');
  }
}
