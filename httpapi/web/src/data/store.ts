/**
 * Keeps a GameState current. A team's reads are linearizable, and the store makes one round of them at a time, so the
 * state never returns to an older one, whichever node responds.
 */

import { api, asApiError, baseUrl, body, SESSION_ERRORS, type ApiError } from './api';
import { sleep } from './browser';
import type { GameState, Hunt, TeamEvent } from './model';
import { Cell } from './observable';
import { loadSnapshot, saveSnapshot, teamIdentity } from './snapshot';
import type { Update } from './stream';
import { backoff, Task } from './task';
import { serverClock } from './time';

/** The parts of the state that are read separately. Progress is the team and its clues. */
export type Part = 'session' | 'hunt' | 'progress' | 'timeline' | 'notices';
export const ALL_PARTS: Part[] = ['session', 'hunt', 'progress', 'timeline', 'notices'];

const TIMELINE_PAGE = 200;
/** Milliseconds over which the reads of all phones are spread when a time passes, such as the start. */
const SPREAD = 1000;

/** The least time between two reads for the solves of other teams, in milliseconds. */
export const VALUES_SPACING = 10_000;

const EMPTY: GameState = { session: 'loading', player: '', clues: [], rounds: [], timeline: [], notices: [] };

/** Returns a handler that turns some errors into undefined. */
function absentIf(...codes: string[]): (error: unknown) => undefined {
  return (error) => {
    if (!codes.includes(asApiError(error).code)) throw error;
    return undefined;
  };
}

/** Returns the times at which the state changes without an event. */
function scheduledChanges({ hunt, team }: GameState, nextChangeAt?: string): number[] {
  const times = [nextChangeAt, hunt?.starts_at, hunt?.ends_at, team?.clock?.starts_at, team?.clock?.deadline];
  return times.filter((at) => at !== undefined).map(Date.parse);
}

function differs(event: { version: number; state: string; frozen?: boolean }, hunt?: Hunt): boolean {
  return event.version !== hunt?.version || event.state !== hunt.state || !event.frozen !== !hunt.frozen;
}

/** Returns when the team's personal data was last erased, in milliseconds, or 0. */
export function lastErasure(timeline: TeamEvent[]): number {
  const event = timeline.filter(({ type }) => type === 'erased').at(-1);
  return event ? Date.parse(event.at) : 0;
}

export class GameStore {
  readonly state = new Cell(EMPTY);
  /** Why the last round of reads failed. */
  error?: ApiError;
  private readonly key: string;
  private readonly reader: Task;
  /** Reads the values and the score, which the solves of other teams change in a dynamic hunt. */
  private readonly values: Task;
  private readonly restored: Promise<void>;
  private stale = new Set<Part>();
  private failures = 0;
  private timelinePage?: string;
  private nextChangeAt?: string;
  /** Scheduled changes up to this time, by the server's clock, are included in the state. */
  private currentThrough = 0;
  /** Events from the stream that the next round adds, together with their effects. */
  private pushed: TeamEvent[] = [];
  /** Counts calls of forget, so that a round in progress can be dropped. */
  private epoch = 0;
  private times = { began: 0, ended: 0 };

  constructor(
    private readonly hunt: string,
    stopped: AbortSignal,
  ) {
    this.key = `${baseUrl} ${hunt}`;
    this.reader = new Task(() => this.round(), stopped);
    this.values = new Task(async () => {
      await sleep(SPREAD * Math.random(), stopped);
      if (!stopped.aborted) await this.load('progress');
      await sleep(VALUES_SPACING, stopped);
      return undefined;
    }, stopped);
    this.restored = loadSnapshot(this.key).then((snapshot) => {
      if (!snapshot) return;
      serverClock.restore(snapshot.clockOffset);
      this.timelinePage = snapshot.timelinePage;
      this.state.set(snapshot.state);
    });
  }

  /** Reads parts of the state. It resolves after one attempt, and retries in the background. */
  load(...parts: Part[]): Promise<void> {
    for (const part of parts) this.stale.add(part);
    return this.reader.run();
  }

  /** Reads what an event of the stream has changed. */
  apply(update: Update): void {
    const { hunt } = this.state.get();
    if (update.type === 'reset') {
      void this.load(...ALL_PARTS);
    } else if (update.type === 'notice') {
      void this.load('notices');
    } else if (update.type === 'team') {
      this.pushed.push(update.data);
      void this.load('progress');
    } else if (update.type === 'leaderboard') {
      if (hunt?.dynamic) void this.values.run();
    } else if (update.type === 'hunt' && differs(update.data, hunt)) {
      void this.load('hunt', 'progress', 'timeline');
    }
  }

  setPlayer(player: string): void {
    this.commit({ ...this.state.get(), player });
  }

  /** Drops the team's data and the nickname. */
  forget(): void {
    this.epoch++;
    this.commit({ ...this.withoutTeam(), player: '' });
  }

  private withoutTeam(): GameState {
    const { hunt, player } = this.state.get();
    return { ...EMPTY, session: 'anonymous', player, hunt: hunt?.public ? hunt : undefined };
  }

  private commit(state: GameState): void {
    if (!state.team) this.timelinePage = this.nextChangeAt = undefined;
    this.state.set(state);
    const { timelinePage, times } = this;
    void saveSnapshot(this.key, { state, timelinePage, clockOffset: serverClock.offset, ...times });
  }

  /** Reads the stale parts, and returns the milliseconds until the next round. */
  private async round(): Promise<number | undefined> {
    await this.restored;
    const due = () => scheduledChanges(this.state.get(), this.nextChangeAt).filter((at) => at > this.currentThrough);
    const [parts, epoch, began, earliest] = [this.stale, this.epoch, Date.now(), serverClock.earliest()];
    if (due().some((at) => at <= serverClock.now())) parts.add('hunt').add('progress');
    this.stale = new Set();
    try {
      const { timelinePage, nextChangeAt, ...next } = await this.read(parts);
      if (epoch !== this.epoch) return 0;
      Object.assign(this, { timelinePage, nextChangeAt, error: undefined, failures: 0 });
      if (parts.has('hunt') && parts.has('progress')) this.currentThrough = earliest;
      this.times = { began, ended: Date.now() };
      this.commit({ ...next, player: this.state.get().player || next.player });
    } catch (error) {
      this.error = asApiError(error);
      for (const part of [...parts, 'timeline' as const]) this.stale.add(part);
      if (SESSION_ERRORS.includes(this.error.code) && !parts.has('session')) {
        this.stale.add('session');
        return this.round();
      }
      return backoff(this.failures++, this.error.problem.retry_after_ms);
    }
    if (due().length === 0) return undefined;
    // The estimate of the server's time may be early, so a time stays due until it has certainly passed.
    return Math.max(Math.min(...due()) - serverClock.now(), 0) + SPREAD * (0.25 + Math.random());
  }

  private async read(parts: Set<Part>): Promise<GameState & { timelinePage?: string; nextChangeAt?: string }> {
    let old = this.state.get();
    const path = { hunt: this.hunt, team: old.session === 'joined' ? old.team!.id : '' };
    const pushed = this.pushed.splice(0);
    if (parts.has('session')) {
      const request = api.GET('/v1/whoami', { params: { query: { hunt: this.hunt } } });
      const who = await body(request).catch(absentIf('unauthenticated', 'not_found'));
      path.team = who?.team ?? '';
      old = { ...old, player: who?.player ?? '' };
    }
    if (!path.team) {
      const hunt = await this.readHunt(old.team && old.hunt).catch(absentIf(...SESSION_ERRORS));
      // The team's history may have been erased along with its session.
      return old.team
        ? { ...EMPTY, session: 'expired', team: old.team, hunt: hunt ?? old.hunt }
        : { ...this.withoutTeam(), hunt };
    }

    const changed = old.session !== 'joined' || path.team !== old.team?.id;
    if (changed) for (const part of ALL_PARTS) parts.add(part);
    const [hunt, team, list] = await Promise.all([
      parts.has('hunt') ? this.readHunt() : old.hunt,
      parts.has('progress') ? body(api.GET('/v1/hunts/{hunt}/teams/{team}', { params: { path } })) : old.team,
      parts.has('progress')
        ? body(api.GET('/v1/hunts/{hunt}/teams/{team}/clues', { params: { path } }))
        : { ...old, next_change_at: this.nextChangeAt },
    ]);

    const same = teamIdentity(team) === teamIdentity(old.team);
    const last = old.timeline.at(-1)?.seq ?? 0;
    const added = pushed.filter((event) => event.seq > last);
    const contiguous = same && !parts.has('timeline') && added.every((event, i) => event.seq === last + 1 + i);
    // A clue's notices become visible with the clue.
    const unlocked = list.clues.some(({ id }) => !old.clues.some((clue) => clue.id === id));
    let [timeline, { notices }] = await Promise.all([
      contiguous
        ? { timeline: added.length ? [...old.timeline, ...added] : old.timeline, timelinePage: this.timelinePage }
        : this.readTimeline(path, same ? old.timeline : [], same ? this.timelinePage : undefined),
      parts.has('notices') || unlocked || !same ? body(api.GET('/v1/hunts/{hunt}/notices', { params: { path } })) : old,
    ]);
    // An edit or a dynamic value changes the points of past events.
    const stale = same && (hunt?.version !== old.hunt?.version || hunt?.dynamic);
    const erased = same && lastErasure(timeline.timeline) !== lastErasure(old.timeline);
    if (erased || (stale && timeline.timeline.at(-1)?.score !== team?.score)) {
      timeline = await this.readTimeline(path, []);
    }
    const { next_change_at: nextChangeAt, ...progress } = list;
    return { ...progress, session: 'joined', player: old.player, hunt, team, notices, nextChangeAt, ...timeline };
  }

  /** Without a session the hunt comes from a node's own copy, which may be older than a known one. */
  private async readHunt(known?: Hunt): Promise<Hunt> {
    const hunt = await body(api.GET('/v1/hunts/{hunt}', { params: { path: { hunt: this.hunt } } }));
    return known && known.version > hunt.version ? known : hunt;
  }

  /** Reads the timeline from a page to its end. */
  private async readTimeline(path: { hunt: string; team: string }, timeline: TeamEvent[], timelinePage?: string) {
    for (let resumed = !!timelinePage; ; resumed = false) {
      const query = { page_size: TIMELINE_PAGE, page_token: timelinePage };
      const request = api.GET('/v1/hunts/{hunt}/teams/{team}/timeline', { params: { path, query } });
      // A token from before an upgrade of the server may be invalid.
      const page = await body(request).catch(timelinePage ? absentIf('invalid') : undefined);
      const { seq: first = Infinity, at } = page?.events[0] ?? {};
      // The page began with a known event, unless a reset of the team has replaced the timeline.
      if (resumed && !timeline.some((event) => event.seq === first && event.at === at)) {
        timelinePage = undefined;
        continue;
      }
      timeline = [...timeline.filter((event) => event.seq < first), ...(page?.events ?? [])];
      if (page && !page.next_page_token) return { timeline, timelinePage };
      timelinePage = page?.next_page_token;
    }
  }
}
