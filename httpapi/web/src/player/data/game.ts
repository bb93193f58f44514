/** Connects the store, the outbox and offline play. */

import { api, ApiError, asApiError, body, newKey, reachable, SESSION_ERRORS } from '../../data/api';
import { openChannel, sleep } from '../../data/browser';
import type { Entry, GameState, Guess, OutboxState, Schemas, SentPhoto } from '../../data/model';
import { Cell } from '../../data/observable';
import { deletePack, hasWorker, keepOffline, mediaOf } from '../../data/offline';
import { Outbox } from '../../data/outbox';
import { allowTiles, localMedia, localMediaId } from '../../data/page';
import type { ServerState } from '../../data/restore';
import { rememberRun } from '../../data/runs';
import type { paths } from '../../data/schema';
import { teamIdentity } from '../../data/snapshot';
import { GameStore, lastErasure } from '../../data/store';
import { backoff } from '../../data/task';
import { serverClock } from '../../data/time';
import type { OfflinePlay } from '../../offline';
import { hasJoinedOtherRun, leaveEarlierRuns, outboxOwner, sessionChannel } from './earlierRuns';

const TEAM_PATH = '/v1/hunts/{hunt}/teams/{team}';

/** The last segment of the path of a request about the team. */
type MoveName = keyof paths extends infer Path
  ? Path extends `${typeof TEAM_PATH}/${infer Name}`
    ? Name
    : never
  : never;

type MoveBody<Name extends MoveName> = paths[`${typeof TEAM_PATH}/${Name}`] extends {
  post: { requestBody?: { content: { 'application/json': infer Body } } };
}
  ? Body & object
  : never;

/** How often an action that the player waits for is tried before its error is shown. */
const ACTION_ATTEMPTS = 3;
/** A request that was sent at once may still take this many milliseconds to arrive. */
const SLOW_REQUEST = 120_000;
/** How many milliseconds a start waits for the provisional state, so as not to show an older one first. */
const EVALUATION_TIMEOUT = 15_000;

/** Asks for the team's state in the response to a join. A socket would bring it only two round trips later. */
const WITH_STATE = { 'Cairn-State': 'true' };

/** A request that joins a team. */
interface JoinRequest {
  player: string;
  /** When it was sent, in milliseconds by the phone's clock. */
  sent: number;
  /** The idempotency key of the start of the team's clock, if the request asks for that too. */
  startKey?: string;
}

/** The state for an outbox that was stopped. The store's may be another team's by then. */
const NO_TEAM: ServerState = { session: 'anonymous', clues: [], timeline: [] };

/** The player's view of one hunt. Operations that need the server reject with an ApiError. */
export class Game {
  /** The server's state, or during offline play the provisional one. */
  readonly state: Cell<GameState>;
  readonly offline = new Cell<OfflinePlay | undefined>(undefined);
  /** The code of offline play did not load. Browsers remember that until the page is reloaded. */
  readonly offlineFailed = new Cell(false);
  /** The session is shown as loading, because the stored actions of offline play are being evaluated. */
  readonly evaluating = new Cell(false);
  readonly connection;
  readonly standings;
  /** When the last socket ended, in milliseconds by the server's clock. */
  liveUntil = -Infinity;
  readonly outbox = new Cell<OutboxState>({ entries: [], durable: true });
  private readonly store: GameStore;
  private readonly sessionChanged: (left: boolean) => void;
  private current?: { identity: string; outbox: Outbox; stop: AbortController };
  /** The idempotency keys of the requests that have not succeeded, by their content; see `once`. */
  private readonly keys = new Map<string, string>();
  /** Identifies the team's data for offline play, or is empty if there must be none. */
  private packOwner?: string;
  private stopOffline = new AbortController();
  private keptMedia?: string;
  /** A team has joined in this page, so this run is wanted even if the browser has played a later run. */
  private joinedHere = false;
  private previous?: GameState;

  constructor(
    private readonly hunt: string,
    private readonly stopped: AbortSignal,
  ) {
    this.store = new GameStore(hunt, stopped);
    this.state = new Cell(this.store.state.get());
    this.connection = this.store.sync.connection;
    this.standings = this.store.standings;
    this.sessionChanged = openChannel(sessionChannel(hunt), (left) => void this.reload(left), stopped);
    this.store.state.subscribe(() => this.followState());
    let live = false;
    this.connection.subscribe(() => {
      if (live) this.liveUntil = serverClock.now();
      live = this.connection.get() === 'live';
    });
    const { current } = this.store.sync;
    current.subscribe(() => void (current.get() && this.current?.outbox.flush()));
    const unsubscribe = reachable.subscribe(() => {
      this.keptMedia = undefined;
      if (reachable.get()) void this.current?.outbox.flush();
    });
    stopped.addEventListener('abort', () => {
      unsubscribe();
      this.current?.stop.abort();
      this.stopOffline.abort();
    });
    void this.reload();
  }

  /** Returns the team that a join code belongs to, without joining. For the registration code there is no team. */
  previewJoin = (code: string) => this.postJoin({ code, dry_run: true });

  /**
   * Joins a team, and resolves once its state is loaded. See lacksCookie for a browser that blocks cookies. With
   * `start`, the request also asks to start the team's clock. The clock is still ready if the server has not done so.
   */
  join = async (code: string, player: string, { start = false } = {}) => {
    const startKey = start ? newKey() : undefined;

    // The link of the phone's own team only renews the cookie.
    const { session, team } = this.state.get();
    const header = session === 'joined' && team?.join_code === code ? {} : { ...WITH_STATE, 'Cairn-Start': startKey };

    const sent = Date.now();
    const joined = await this.postJoin({ code, player: player || undefined }, header);
    await this.enter(joined, { player, sent, startKey });
  };

  /** Whether the session of a join has turned out to be missing. The state is then anonymous again. */
  get lacksCookie(): boolean {
    return this.store.lacksCookie;
  }

  /**
   * Creates a team in a hunt with open registration, and joins it. A visitor has no name. The error is name_taken if
   * another team has the name. For `start`, see `join`.
   */
  register = async (
    team: { name?: string; division?: string; registration_code?: string },
    player: string,
    { start = false } = {},
  ) => {
    await this.once(['teams', team], async (key) => {
      const startKey = start ? newKey() : undefined;
      const header = {
        'Idempotency-Key': key,
        'Cairn-Join': `${new URLSearchParams({ player })}`,
        'Cairn-Start': startKey,
        ...WITH_STATE,
      };
      const params = { path: { hunt: this.hunt }, header };
      const request = { params, body: { ...team, check_name: team.name ? true : undefined } };
      const sent = Date.now();
      const created = await this.persistently(() => body(api.POST('/v1/hunts/{hunt}/teams', request)));
      if (created.joined) await this.enter(created.joined, { player, sent, startKey });
      else await this.join(created.team.join_code ?? '', player);
    });
    this.keys.clear();
  };

  /** Ends the session and forgets the team's data. Queued guesses are kept, and sent if the same team joins again. */
  leave = async () => {
    await api.DELETE('/v1/session', { params: { query: { hunt: this.hunt } } });
    await this.current?.outbox.forget(() => true);
    this.sessionChanged(true);
    await this.reload(true);
  };

  setPlayer = (player: string) => this.store.setPlayer(player);

  /** Selects the leaderboard of standings. A size of 0 selects none. */
  watch = (watch: Schemas['Watch']) => this.store.watch(watch);

  /** Stores a guess and returns its key. The outcome appears in the outbox under that key. It works offline. */
  submit = async (guess: Guess) => {
    if (!this.current) throw new Error('no team has joined');
    return this.current.outbox.add(guess, this.state.get().player, this.offline.get()?.origin());
  };

  /** Removes a guess from the player's view. A queued one may have reached the server already. */
  discard = async (key: string) => this.current?.outbox.discard(key);

  /** Gives the player's answer for a code that would finish. Later guesses wait for it. */
  answerFinish = async (key: string, confirmed: boolean) => this.current?.outbox.answerFinish(key, confirmed);

  /** See Outbox.stopAwaitingClues. */
  stopAwaitingClues = async () => this.current?.outbox.stopAwaitingClues();

  // Commands resolve once the state includes their effect. Their price may change, so only offline play queues them.

  /**
   * Makes a move of the team, such as `move('start', {})`, after all queued guesses. It adds the player's name. If the
   * outbox can send the move again after a restore, `kept` is the move in the outbox's form.
   */
  move = async <Name extends MoveName>(name: Name, fields: MoveBody<Name>, kept?: Guess) => {
    if (!this.current) throw new Error('no team has joined');
    const { outbox } = this.current;
    const { player } = this.state.get();

    await this.once([name, fields], (key) => {
      const entry = kept && { key, guess: kept, player, origin: this.offline.get()?.origin() };
      return outbox.sendInTurn((header) => {
        // The client cannot relate a path to a body if both are generic, so they pass as those of one move.
        const path = `${TEAM_PATH}/${name}` as `${typeof TEAM_PATH}/start`;
        const request = { params: this.teamParams(key, header), body: { ...fields, player: player || undefined } };
        return this.act(() => body<unknown>(api.POST(path, request)));
      }, entry);
    });
  };

  startClock = () => this.move('start', {}, { start: true });

  takeHint = async (clue: string, hint: string) => {
    if (await this.offline.get()?.buy({ clue, hint })) return;
    await this.move('hints', { clue, hint }, { clue, hint });
  };

  skip = async (clue: string) => {
    if (await this.offline.get()?.buy({ clue, skip: true })) return;
    await this.move('skips', { clue }, { clue, skip: true });
  };

  /** Spends keys on a clue. */
  buy = (clue: string) => this.move('purchases', { clue }, { clue, buy: true });

  /** Takes back a photo. That needs a connection, unless the photo is still queued. */
  takeBack = async ({ clue, media, key }: SentPhoto) => {
    const outbox = this.current?.outbox;
    const isThePhoto = (entry: Entry) =>
      entry.key === key ||
      localMediaId(entry.key) === media ||
      (!!media && entry.media === media && (!clue || entry.guess.clue === clue));

    // The upload may have ended since the photo was shown, so the outbox has the better id.
    const uploaded = (await outbox?.recall(isThePhoto)) ?? [];
    if (uploaded.some(({ recalled }) => recalled)) return;
    const recorded = uploaded[0]?.media ?? (localMedia.has(media ?? '') ? undefined : media);
    if (recorded) {
      const request = { params: this.teamParams(newKey()), body: { clue, media: recorded } };
      await this.act(() => api.POST('/v1/hunts/{hunt}/teams/{team}/withdrawals', request)).catch((error) => {
        // The server has rejected the photo, or another tab has taken it back.
        if (asApiError(error).code !== 'not_found') throw error;
      });
    }

    // The phone's copy must go too, or it would be sent again after a restore.
    await outbox?.forget(isThePhoto);
  };

  /** Sends a question to the organizers. */
  ask = async (text: string, clue?: string) => {
    const question = { clue, text, player: this.state.get().player || undefined };
    await this.once(['requests', question], (key) => {
      const request = { params: this.teamParams(key), body: question };
      return this.act(() => body(api.POST('/v1/hunts/{hunt}/teams/{team}/requests', request)));
    });
  };

  /** Reconnects, reloads the state and sends queued guesses now. It never rejects. */
  refresh = async () => {
    this.store.sync.restart();
    await Promise.all([this.reload(), this.current?.outbox.flush({ cooldowns: true })]);
  };

  /**
   * Call it before showing map tiles. It returns whether the page's Content-Security-Policy allows those of the hunt.
   * If not, as after joining a private hunt, it reloads the page once at the same URL.
   */
  allowTiles = () => {
    const { entries, durable } = this.outbox.get();
    const mayReload = !!reachable.get() && (durable || entries.every((entry) => entry.status !== 'queued'));
    return allowTiles(this.state.get().hunt?.map?.tiles, mayReload);
  };

  private reload(left = false): Promise<void> {
    if (left) this.store.forget();
    return this.store.load();
  }

  /**
   * Shows the team that a request has joined. If the response lacked the state, it waits for the socket. The error is
   * then no_cookie if the browser blocks cookies.
   */
  private async enter({ state, team }: Schemas['Joined'], { player, sent, startKey }: JoinRequest): Promise<void> {
    this.joinedHere = true;
    this.store.setPlayer(player);
    this.sessionChanged(false);

    const isShown = state && (await this.store.enter(state, sent));
    if (!isShown) {
      await this.persistently(async () => {
        await this.reload();
        if (this.store.error) throw this.store.error;
      });
    }
    // The screens' state may still be loading, while the stored actions of offline play are evaluated.
    const { session, hunt } = this.store.state.get();
    if (session !== 'joined') {
      throw new ApiError({ type: 'about:blank', title: 'The browser blocks cookies', status: 0, code: 'no_cookie' });
    }

    if (startKey && team?.receipt) {
      const start = {
        key: startKey,
        guess: { start: true },
        player,
        claimedAt: new Date(serverClock.now()).toISOString(),
      };
      await this.current?.outbox.keep(start, team.receipt, sent);
    }

    rememberRun(hunt!);
    void leaveEarlierRuns(hunt!);
    void this.current?.outbox.flush();
  }

  private postJoin(join: { code: string; player?: string; dry_run?: boolean }, header = {}) {
    const params = { path: { hunt: this.hunt }, header };
    return this.persistently(() => body(api.POST('/v1/hunts/{hunt}/join', { params, body: join })));
  }

  private teamParams(key: string, header = {}) {
    const path = { hunt: this.hunt, team: this.state.get().team?.id ?? '' };
    return { path, header: { 'Idempotency-Key': key, ...header } };
  }

  /** Gives a request the same idempotency key until it succeeds, so that a press after a lost response counts once. */
  private async once(content: unknown, send: (key: string) => Promise<unknown>): Promise<void> {
    const id = JSON.stringify(content);
    if (!this.keys.has(id)) this.keys.set(id, newKey());
    await send(this.keys.get(id)!);
    this.keys.delete(id);
  }

  /** Sends a command of the team that has an idempotency key, and waits for its effects. */
  private async act<T>(send: () => Promise<T>): Promise<T> {
    const effect = this.store.expectEffect();
    try {
      const result = await this.persistently(send);
      await effect();
      return result;
    } catch (error) {
      if (SESSION_ERRORS.includes(asApiError(error).code)) void this.store.load();
      throw error;
    }
  }

  /** Repeats an idempotent request through a short outage, such as a failover. */
  async persistently<T>(request: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await request();
      } catch (error) {
        const { transient, problem } = asApiError(error);
        if (!transient || problem.status === 429 || attempt === ACTION_ATTEMPTS || navigator.onLine === false) {
          throw error;
        }
        await sleep(backoff(attempt), this.stopped);
      }
    }
  }

  private followState(): void {
    const state = this.store.state.get();
    const identity = teamIdentity(state.team);
    if (identity !== this.current?.identity) this.openOutbox(identity);
    this.followOffline(state);
    this.publish();

    // The end of a pause, an edit or an adjustment may allow a queued guess. Without a session nothing does. Each
    // attempt then reads the hunt again, which must not cause the next attempt at once.
    const { hunt, clues, timeline = [] } = this.previous ?? {};
    const adjusted = state.timeline.some((event, i) => event !== timeline[i] && event.type !== 'submission');
    const mayBeAllowed = this.previous && state.session === 'joined' && (adjusted || state.hunt !== hunt);
    if (mayBeAllowed) void this.current?.outbox.flush({ cooldowns: true });

    // A restore, a reset, an erasure or the end of the session affects the actions that the outbox keeps.
    const changed = state.timeline !== timeline || state.hunt !== hunt || state.clues.length !== clues?.length;
    if (changed) void this.current?.outbox.reconcile();
    this.previous = state;

    // On a first visit, the worker's downloads would compete with joining and with the first clues.
    if (state.session !== 'joined' && !hasWorker()) return;
    // Offline play lists the files itself, because its pack has most of them.
    const media = this.packOwner ? undefined : mediaOf(state);
    if (String(media) !== this.keptMedia) keepOffline(media, state.hunt?.series);
    this.keptMedia = String(media);
  }

  private publish(): void {
    const offline = this.offline.get();
    const outbox = this.current?.outbox.state.get() ?? { entries: [], durable: true };
    if (!this.evaluating.get()) this.state.set(offline?.overlay.state() ?? this.store.state.get());
    this.outbox.set(offline ? { ...outbox, entries: offline.overlay.entries() } : outbox);
  }

  /** Starts or ends offline play. Its data is deleted when the team leaves, and when the team's data is erased. */
  private followOffline({ session, hunt, team, timeline }: GameState): void {
    const owner = session === 'joined' && hunt?.offline ? `${teamIdentity(team)} ${lastErasure(timeline)}` : '';
    if (owner === this.packOwner || session === 'loading') return;
    this.packOwner = owner;
    this.stopOffline.abort();
    this.stopOffline = new AbortController();
    this.offline.set(undefined);
    this.offlineFailed.set(false);
    this.evaluating.set(!!owner && this.state.get().session === 'loading');
    if (!owner) {
      void deletePack(this.hunt);
      return;
    }
    const { signal } = this.stopOffline;
    void Promise.race([this.startOffline(owner, signal), sleep(EVALUATION_TIMEOUT, signal)]).then(() => {
      this.evaluating.set(false);
      this.publish();
    });
  }

  /** Resolves once the state can be shown. */
  private async startOffline(owner: string, stopped: AbortSignal): Promise<void> {
    const module = await import('../../offline').catch(() => undefined);
    if (stopped.aborted) return;
    this.offlineFailed.set(!module);
    if (!module) return;
    const { store } = this;
    const offline = new module.OfflinePlay({
      owner,
      store,
      outbox: this.current!.outbox,
      stopped,
      changed: () => this.publish(),
    });
    this.offline.set(offline);
    await offline.restored;
  }

  private nearDeadline(): boolean {
    const { hunt, team, clues } = this.state.get();
    const deadlines = [hunt?.ends_at, team?.clock?.deadline, ...clues.map((clue) => clue.closes_at)];
    return deadlines.some((at) => Math.abs(Date.parse(at ?? '') - serverClock.now()) < SLOW_REQUEST);
  }

  /** The state may lag behind a verdict, so a clue that it lacks is taken to be the finish. */
  private endsPlay(id?: string): boolean {
    const { hunt, clues } = this.state.get();
    return !!hunt?.clock && !clues.some((clue) => clue.id === id && !clue.finish);
  }

  private openOutbox(identity: string | undefined): void {
    // Guesses that were never delivered are kept, so that they count if the team joins again.
    void this.current?.outbox.forget((entry) => entry.status !== 'queued' || !!entry.resent);
    this.current?.stop.abort();
    this.current = undefined;
    if (identity === undefined) return;
    const stop = new AbortController();
    const team = this.store.state.get().team!.id;
    const outbox = new Outbox({
      hunt: this.hunt,
      team,
      owner: outboxOwner(this.hunt, identity),
      stopped: stop.signal,
      server: () => (stop.signal.aborted ? NO_TEAM : this.store.state.get()),
      isCurrent: () => this.store.sync.current.get(),
      endsPlay: (clue) => this.endsPlay(clue),
      submit: (key, guess) => this.store.sync.submit(team, key, guess),
      awaitSocket: () => this.store.sync.awaitSocket(),
      accepted: () => this.store.sync.endBackoff(),
      nearDeadline: () => this.nearDeadline(),
      verifySession: async () => {
        await this.store.load();
        return this.store.error ? undefined : !stop.signal.aborted && this.store.state.get().session === 'joined';
      },
    });
    outbox.state.subscribe(() => stop.signal.aborted || this.publish());
    outbox.state.subscribe(() => {
      // This run may have kept its session only to send its last guesses.
      const { hunt } = this.store.state.get();
      if (hunt && !this.joinedHere && hasJoinedOtherRun(hunt)) void leaveEarlierRuns(hunt);
    });
    this.current = { identity, outbox, stop };
  }
}
