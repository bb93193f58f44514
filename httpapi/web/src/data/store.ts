/** Holds the copy of the team's state that the server keeps current, and saves it for a start without a connection. */

import { api, asApiError, baseUrl, body, SESSION_ERRORS, type ApiError } from './api';
import { sleep } from './browser';
import { applyChanges, applyStandings } from './changes';
import type { Changes, GameState, Hunt, Live, Schemas, Standings, TeamEvent } from './model';
import { Cell } from './observable';
import { loadSnapshot, saveSnapshot } from './snapshot';
import { Sync } from './sync';
import { backoff, Task } from './task';
import { serverClock } from './time';

/** Milliseconds after which a connection that has not brought the effect of a command is replaced. */
export const EFFECT_TIMEOUT = 2000;

const EMPTY: GameState = { session: 'loading', player: '', clues: [], rounds: [], timeline: [], notices: [] };

/** Returns a handler that turns some errors into undefined. */
function absentIf(...codes: string[]): (error: unknown) => undefined {
  return (error) => {
    if (!codes.includes(asApiError(error).code)) throw error;
    return undefined;
  };
}

/** Returns when the team's personal data was last erased, in milliseconds, or 0. */
export function lastErasure(timeline: TeamEvent[]): number {
  const event = timeline.filter(({ type }) => type === 'erased').at(-1);
  return event ? Date.parse(event.at) : 0;
}

/** Returns when the team was last reset, in milliseconds, or 0. */
export function lastReset(timeline: TeamEvent[]): number {
  return Date.parse(timeline.findLast(({ type }) => type === 'reset')?.at ?? '1970');
}

export class GameStore {
  readonly state = new Cell(EMPTY);
  /** The leaderboard that is watched, as far as a socket has delivered it. */
  readonly standings = new Cell<Live<Standings>>({});
  readonly sync: Sync;
  /** Why the session or the state could not be read, until one could. */
  error?: ApiError;
  /** The browser had no session right after joining, so it does not keep cookies. */
  lacksCookie = false;
  private readonly key: string;
  private readonly sessionReader: Task;
  private readonly restored: Promise<void>;
  private failures = 0;
  /** The team of the browser's session. The state may still be another's. */
  private team?: string;
  /** The state with the first parts of some changes. */
  private partial?: GameState;
  /** The team as the server last sent it, while the state shows its clock as paused; see showTrashed. */
  private sentTeam?: GameState['team'];
  private watched: Schemas['Watch'] = { size: 0 };
  /** The state is that of a join's response, and no connection has shown yet that the join's cookie works. */
  private unconfirmed = false;
  /** Counts calls of enter and forget, so that a read in progress can be dropped. */
  private epoch = 0;
  /** When the connection was opened, or the session was read, by the local clock. */
  private began = 0;
  /** Called when changes are complete, or the connection has failed. */
  private waiters: (() => void)[] = [];

  constructor(
    private readonly hunt: string,
    private readonly stopped: AbortSignal,
  ) {
    this.key = `${baseUrl} ${hunt}`;
    this.sessionReader = new Task(() => this.readSession(), stopped);
    this.sync = new Sync(
      hunt,
      {
        resume: () => this.resume(),
        changes: (changes) => {
          this.unconfirmed = this.lacksCookie = false;
          this.apply(changes);
        },
        leaderboard: (changes) => this.applyLeaderboard(changes),
        outdated: (asOf) => this.standings.set({ data: this.standings.get().data, asOf }),
        failed: (error) => this.fail(error),
      },
      stopped,
    );
    this.restored = loadSnapshot(this.key).then((snapshot) => {
      if (!snapshot) return;
      serverClock.restore(snapshot.clockOffset);
      this.state.set(snapshot.state);
      if (snapshot.state.session === 'joined') this.follow(snapshot.state.team!.id);
    });
  }

  /** Asks which team the browser's session has. It resolves once the state is that team's, or with an error. */
  async load(): Promise<void> {
    await this.sessionReader.run();
    // A team's other phones may have used up its rate limit. That passes, and the request is repeated by itself.
    while (!this.isShown() && (this.error ? this.error.code === 'rate_limited' : this.team)) await this.nextChanges();
  }

  /**
   * Shows the team that the browser has just joined, with the state from the response, and then connects. `sent` is the
   * local time of the request. It does nothing and resolves to false if the team is shown already, because its
   * connection may have brought a later state.
   */
  async enter(changes: Changes, sent: number): Promise<boolean> {
    await this.restored;
    const team = changes.team!.id;
    if (this.isShown() && team === this.team) return false;

    this.epoch++;
    this.sync.follow(undefined);
    this.partial = this.sentTeam = undefined;
    this.team = team;
    this.began = sent;
    this.unconfirmed = true;
    this.lacksCookie = false;
    this.apply(changes);
    this.sync.follow(team); // only now, so that the socket resumes from this state
    return true;
  }

  /** Call it before a command. The returned function resolves once the state has changed since, or was read again. */
  expectEffect(): () => Promise<void> {
    // Right after joining, the socket may open before the command arrives. It then only confirms the state.
    const confirmed = this.unconfirmed ? this.state.get().version : undefined;
    const changed = this.nextChanges().then(async () => {
      if (confirmed && !this.error && this.state.get().version === confirmed) await this.nextChanges();
      return true;
    });
    return async () => {
      if (await Promise.race([changed, sleep(EFFECT_TIMEOUT, this.stopped)])) return;
      this.sync.restart();
      await Promise.race([changed, sleep(EFFECT_TIMEOUT, this.stopped)]);
    };
  }

  /** Reads the state again. It reports whether the state now has everything that happened before the call. */
  async reread(): Promise<boolean> {
    const changed = this.nextChanges();
    this.sync.restart();
    await changed;
    return !this.error;
  }

  /** Selects the leaderboard of standings. A size of 0 selects none. */
  watch(watch: Schemas['Watch']): void {
    if (watch.size === 0 || watch.division !== this.watched.division) this.standings.set({});
    this.watched = watch;
    this.sync.watch(watch);
  }

  setPlayer(player: string): void {
    this.commit({ ...this.state.get(), player });
  }

  /** Drops the team's data and the nickname. */
  forget(): void {
    this.epoch++;
    this.unconfirmed = false;
    this.sentTeam = undefined;
    this.follow(undefined);
    this.commit({ ...this.withoutTeam(), player: '' });
  }

  private withoutTeam(): GameState {
    const { hunt, player } = this.state.get();
    return { ...EMPTY, session: 'anonymous', player, hunt: hunt?.public ? hunt : undefined };
  }

  private commit(state: GameState): void {
    this.state.set(state);
    if (this.sentTeam) state = { ...state, team: this.sentTeam };
    void saveSnapshot(this.key, { state, clockOffset: serverClock.offset, began: this.began, ended: Date.now() });
  }

  private follow(team: string | undefined): void {
    if (team !== this.team) this.partial = this.sentTeam = undefined;
    this.team = team;
    this.sync.follow(team);
    if (!team) this.notify();
  }

  /** Reports whether the state is that of the session's team. */
  private isShown(): boolean {
    const { session, team } = this.state.get();
    return session === 'joined' && team?.id === this.team;
  }

  private nextChanges(): Promise<void> {
    return new Promise((resolve) => this.waiters.push(resolve));
  }

  private notify(): void {
    for (const waiter of this.waiters.splice(0)) waiter();
  }

  private resume(): string | undefined {
    this.began = Date.now();
    if (!this.partial?.version) this.partial = undefined;
    return (this.partial ?? (this.isShown() ? this.state.get() : EMPTY)).version;
  }

  private apply(changes: Changes): void {
    if (this.sentTeam) this.state.set({ ...this.state.get(), team: this.sentTeam });
    this.sentTeam = undefined;

    const next = applyChanges(this.partial ?? (this.isShown() ? this.state.get() : EMPTY), changes);
    this.partial = changes.more ? next : undefined;
    if (changes.more) return;
    this.error = undefined;
    const { version, player } = this.state.get();
    if (next.version !== version || !this.isShown()) this.commit({ ...next, session: 'joined', player });
    this.notify();
  }

  private applyLeaderboard(changes: Schemas['LeaderboardChanges']): void {
    const { division = '', size } = changes.watch;
    if (division !== (this.watched.division ?? '') || size !== this.watched.size) return;
    // Changes of an earlier watch of the same leaderboard may still arrive, before the first ones of this.
    const old = this.standings.get().data;
    if (!old && changes.teams?.length !== (changes.rows?.length ?? 0)) return;
    this.standings.set({ data: applyStandings(old, changes) });
  }

  /**
   * A hunt in the trash sends no state, only the error hunt_paused. The screens then show a pause. That is neither
   * saved nor used as the base of changes, because the server describes those relative to what it has sent.
   */
  private showTrashed(): void {
    const state = this.state.get();
    const { team } = state;
    if (!team || !['running', 'late'].includes(team.clock?.state ?? 'running')) return;
    this.sentTeam = team;
    this.state.set({ ...state, team: { ...team, clock: { state: 'paused' } } });
  }

  private fail(error: ApiError): void {
    this.error = error;
    if (error.code === 'hunt_paused') this.showTrashed();
    this.notify();
    if (SESSION_ERRORS.includes(error.code)) void this.sessionReader.run();
    else this.unconfirmed = false; // after an outage, a missing session says nothing about cookies
  }

  /** Returns the milliseconds until the next attempt, if one is needed. */
  private async readSession(): Promise<number | undefined> {
    await this.restored;
    const { epoch } = this;
    try {
      const request = api.GET('/v1/whoami', { params: { query: { hunt: this.hunt } } });
      const who = await body(request).catch(absentIf('unauthenticated', 'not_found'));
      const hunt = who?.team ? undefined : await this.readHunt();
      if (epoch !== this.epoch) return 0;
      this.error = undefined;
      this.failures = 0;
      this.follow(who?.team);
      const old = this.state.get();
      if (who?.team) {
        if (!old.player && who.player) this.setPlayer(who.player);
        return undefined;
      }
      this.began = Date.now();
      this.lacksCookie ||= this.unconfirmed;
      // The team's history may have been erased along with its session.
      const expired = { ...EMPTY, session: 'expired', player: old.player, team: old.team } as const;
      this.commit(
        old.team && !this.lacksCookie ? { ...expired, hunt: hunt ?? old.hunt } : { ...this.withoutTeam(), hunt },
      );
      return undefined;
    } catch (error) {
      this.error = asApiError(error);
      return backoff(this.failures++, this.error.problem.retry_after_ms);
    }
  }

  /** Without a session the hunt comes from a node's own copy, which may be older than the team's. */
  private async readHunt(): Promise<Hunt | undefined> {
    const read = (credentials: RequestCredentials) =>
      body(api.GET('/v1/hunts/{hunt}', { params: { path: { hunt: this.hunt } }, credentials })).catch(
        absentIf(...SESSION_ERRORS),
      );

    // The server rejects the cookie of a team that no longer exists, as after a restore. Its player must register
    // again, which the stored hunt may not allow. The first attempt has the cookies, because a proxy may need its own.
    const hadTeam = !!this.state.get().team;
    const hunt = (await read('same-origin')) ?? (hadTeam ? await read('omit') : undefined);
    const { team, hunt: known } = this.state.get();
    return team && hunt && known && known.version > hunt.version ? known : hunt;
  }
}
