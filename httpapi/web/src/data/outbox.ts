/**
 * The outbox of one team. Invariants:
 *
 * 1. A guess is stored with its idempotency key before it is sent, and every attempt sends the same key and body,
 *    except that confirmFinish removes no_finish, and that claimed_at and its proof are added once the guess has waited.
 * 2. A guess stays queued until the server has recorded or definitively rejected it.
 * 3. A guess is not sent while an earlier one is queued, unless that one waits for a cooldown or for the upload of its
 *    photo; see nextToSend.
 * 4. A guess is sent only in the name of the team that made it.
 */

import { api, asApiError, body, newKey, SESSION_ERRORS, withTimeout, type ApiError } from './api';
import { openChannel, withLock } from './browser';
import { EntryTable, type StoredEntry } from './entries';
import type { Entry, Guess, Origin, OutboxState, Provisional, Schemas, Submission } from './model';
import { Cell } from './observable';
import { backoff, Task } from './task';
import { serverClock } from './time';

/** How many accepted guesses are kept. The timeline has them all. */
export const MAX_ACCEPTED = 20;
/** How many accepted guesses that were delayed are kept in addition, until the player has seen their verdicts. */
const MAX_DELAYED = 200;
/** How often a delayed code that matched no clue is sent again. Each failure counts as a wrong code. */
export const MAX_RESENDS = 3;
/** Milliseconds after which the lock is taken from another tab, which may be frozen. */
export const LOCK_TIMEOUT = 20_000;
/** A guess that is this many milliseconds old when it is sent has waited, so it claims its time. */
const WAITED = 2000;
/** A hint that needs a longer wait, in milliseconds, is given up, because it would hold back the actions after it. */
const MAX_HINT_WAIT = 60_000;
/** An upload gets 30 s, plus the time that it takes at 4 kB/s. */
const uploadTimeout = (photo: Blob) => 30_000 + photo.size / 4;

export interface OutboxOptions {
  hunt: string;
  team: string;
  /** Distinguishes the team from one with the same id in a deleted hunt. */
  owner: string;
  /** Asks the server whether the browser's session is still this team's. It is undefined if that is unknown. */
  verifySession(): Promise<boolean | undefined>;
  /** Sends a guess on the team's socket, or returns undefined if there is none. */
  submit?(key: string, guess: Schemas['NewSubmission']): Promise<Submission> | undefined;
  /** Whether a deadline is so near that a slow request could miss it. Then every guess claims its time. */
  nearDeadline?(): boolean;
  stopped: AbortSignal;
}

/** Whether the server recorded a guess as not made at its place. Its key is spent, although it was rejected. */
export function isMiss({ problem }: Entry): boolean {
  return problem?.code === 'poor_fix' || problem?.code === 'not_there';
}

/** Whether an entry is a request for a hint or a skip. */
export function isPurchase({ guess }: Entry): boolean {
  return !!(guess.hint || guess.skip);
}

/** Returns an entry as the player sees it: until the server responds, it has its provisional outcome. */
export function asShown(entry: Entry): Entry {
  if (entry.status !== 'queued' || !entry.provisional) return entry;
  const { result, problem } = entry.provisional;
  return { ...entry, status: problem ? 'rejected' : 'accepted', result, problem };
}

/** Whether a rule allows an action after a known wait. */
function mustWait({ code, problem: { retry_after_ms: wait } }: ApiError): boolean {
  if (code === 'cooldown') return true;
  if (code === 'hint_not_available') return !!wait && wait <= MAX_HINT_WAIT;
  return !!wait && (code === 'skip_not_available' || code === 'clue_locked');
}

/**
 * Whether a station code came too early, while the player could not be told and may have walked on. It did if it
 * matched no clue. If it matched only a solved one, it did if it follows another station's kept code: that makes it a
 * second visit, rather than a repeat of a teammate's scan.
 */
function cameEarly(entry: StoredEntry, result: Submission, previous?: StoredEntry): boolean {
  if (!entry.delayed || entry.guess.clue) return false;
  if (entry.provisional?.result?.verdict === result.verdict) return false;
  if (!result.clue) return true;
  return result.verdict === 'already_solved' && !!previous?.kept && previous.guess.answer !== entry.guess.answer;
}

function needsUpload({ status, guess, media }: StoredEntry): boolean {
  return status === 'queued' && !!guess.photo && !media;
}

/** The server takes a photo only while its clue is open, so a chained one waits for the actions before it. */
function nextToUpload(entries: StoredEntry[]): StoredEntry | undefined {
  const queued = entries.filter((e) => e.status === 'queued');
  return queued.find((e, i) => needsUpload(e) && (i === 0 || !e.origin?.chained));
}

/** Runs work under a lock. After `wait` milliseconds the lock is taken from its holder, which may be frozen. */
async function exclusively<T>(name: string, wait: number, work: (lost: AbortSignal) => Promise<T>) {
  let result: T | undefined;
  const run = async (lost: AbortSignal) => void (result = await work(lost));
  const timeout = new AbortController();
  const timer = setTimeout(() => timeout.abort(), wait);
  if (!(await withLock(name, { signal: timeout.signal }, run))) await withLock(name, { steal: true }, run);
  clearTimeout(timer);
  return result;
}

/**
 * Returns the next entry to send. A cooldown holds back the guesses at its own clue only, so that the team can play on.
 * It also holds back dependent guesses that were queued before it was known: a station's code would be judged
 * incorrect if it overtook the answer that unlocks the station. A photo that is not uploaded yet holds back its own
 * clue and all dependent guesses. An action of offline play waits for all earlier ones.
 */
export function nextToSend(entries: StoredEntry[], isHeld: (entry: StoredEntry) => boolean): StoredEntry | undefined {
  const held: StoredEntry[] = [];
  for (const entry of entries.filter((e) => e.status === 'queued')) {
    const behind = (h: StoredEntry) =>
      entry.provisional ||
      entry.origin?.chained ||
      h.guess.clue === entry.guess.clue ||
      (entry.dependent && (needsUpload(h) || entry.order <= (h.heldThrough ?? 0)));
    if (!isHeld(entry) && !needsUpload(entry) && !held.some(behind)) return entry;
    held.push(entry);
  }
  return undefined;
}

export class Outbox {
  readonly state = new Cell<OutboxState>({ entries: [], durable: true });
  private readonly table: EntryTable;
  private readonly sender: Task;
  private readonly uploader: Task;
  private readonly notifyTabs: (added: boolean) => void;
  private failures = 0;
  /** The keys of held entries to try again before their cooldown ends. */
  private early = new Set<string>();
  /** The ids of the open clues that take a code. */
  private stations: string[] = [];

  constructor(private readonly options: OutboxOptions) {
    this.table = new EntryTable(options.owner);
    this.sender = new Task(() => this.drainExclusively(), options.stopped);
    this.uploader = new Task(() => this.uploadNext(), options.stopped);
    // Every tab tries to send a new guess, because the one that added it may be closed first.
    const changed = (added: boolean) => void (added ? this.sender.run() : this.reload());
    this.notifyTabs = openChannel(`cairn outbox ${options.owner}`, changed, options.stopped);
    void this.sender.run();
  }

  /** Stores a guess and returns its key. It replaces the same guess from a position that missed. */
  async add(guess: Guess, player: string, dependent: boolean, origin?: Origin): Promise<string> {
    const [key, claimedAt] = [newKey(), new Date(serverClock.now()).toISOString()];
    const delayed = this.state.get().entries.some((e) => e.status === 'queued' && e.delayed);
    const tried = guess.clue ? undefined : this.stations;
    await this.table.add({ key, guess, player, dependent, claimedAt, delayed, tried, origin, status: 'queued' });
    const same = (e: StoredEntry) => !e.hasPhoto && e.guess.clue === guess.clue && e.guess.answer === guess.answer;
    await this.forget((e) => e.key !== key && isMiss(e) && same(e));
    await this.reload();
    this.notifyTabs(true);
    void this.sender.run();
    return key;
  }

  async discard(key: string): Promise<void> {
    await this.table.remove(key);
    await this.reload();
    this.notifyTabs(false);
    void this.sender.run();
  }

  /** Records the outcome that the player was shown. */
  async setProvisional(key: string, provisional: Provisional): Promise<void> {
    await this.table.update(key, { provisional, delayed: true });
    await this.reload();
    this.notifyTabs(false);
  }

  /** Queues rejected entries again in their places, each at most MAX_RESENDS times. Their keys must not be spent. */
  async retry(selected: (entry: Entry) => boolean): Promise<void> {
    const entries = (await this.table.list()).filter(
      (e) => e.status === 'rejected' && (e.retries ?? 0) < MAX_RESENDS && selected(e),
    );
    for (const { key, retries = 0 } of entries) {
      await this.table.update(key, { status: 'queued', problem: undefined, retries: retries + 1 });
    }
    if (entries.length > 0) void this.sender.run();
  }

  /** Removes entries with their photos and positions. */
  async forget(selected: (entry: StoredEntry) => boolean): Promise<void> {
    const entries = (await this.table.list()).filter(selected);
    if (entries.length === 0) return;
    for (const { key } of entries) await this.table.remove(key);
    await this.reload();
    this.notifyTabs(false);
  }

  /** Queues a code that was rejected with would_finish again. It goes last, because no guess counts after it. */
  async confirmFinish(key: string): Promise<void> {
    const entries = await this.table.list();
    const entry = entries.find((e) => e.key === key && asShown(e).problem?.code === 'would_finish');
    if (!entry) return;
    const [guess, order] = [{ ...entry.guess, mayFinish: true }, entries.at(-1)!.order + 1];
    await this.table.update(key, { guess, order, status: 'queued', problem: undefined, provisional: undefined });
    await this.reload();
    this.notifyTabs(true);
    void this.sender.run();
  }

  /** Sets the ids of the open clues that take a code. If one is new, the codes that matched no clue are sent again. */
  setStations(ids: string[]): void {
    const unlocked = ids.some((id) => !this.stations.includes(id));
    this.stations = ids;
    if (unlocked) void this.sender.run();
  }

  /** Sends without waiting for a backoff. With cooldowns, it also tries held guesses, whose wait may have been lifted. */
  flush({ cooldowns = false } = {}): Promise<void> {
    if (cooldowns) this.early = new Set(this.state.get().entries.map((e) => e.key));
    return this.sender.run();
  }

  /** Reads the entries from storage into the state. */
  async reload(): Promise<StoredEntry[]> {
    const entries = await this.table.list();
    this.state.set({ entries, durable: this.table.durable });
    return entries;
  }

  /** Returns the milliseconds until the next attempt, if one is needed. */
  private async drainExclusively(): Promise<number | undefined> {
    if (!(await this.reload()).some((e) => e.status === 'queued' || this.mayMatchNow(e))) return undefined;
    return exclusively(`cairn outbox ${this.options.owner}`, LOCK_TIMEOUT, (lost) => this.drain(lost));
  }

  private mayMatchNow({ kept, tried = [] }: StoredEntry): boolean {
    return !!kept && this.stations.some((id) => !tried.includes(id));
  }

  /** Replaces a kept code by a new guess, because its key would only replay the verdict. */
  private async resend({ key, guess, player, claimedAt, origin, resends = 0 }: StoredEntry): Promise<void> {
    await this.table.add({
      key: newKey(),
      guess: { ...guess, mayFinish: false },
      player,
      claimedAt,
      origin,
      dependent: true,
      delayed: true,
      tried: this.stations,
      resends: resends + 1,
      status: 'queued',
    });
    await this.table.remove(key);
  }

  /** Uploads the oldest photo, while other guesses are sent. It returns the milliseconds until the next attempt. */
  private async uploadNext(): Promise<number | undefined> {
    const photo = nextToUpload(await this.table.list())?.guess.photo;
    if (!photo) return undefined;
    return exclusively(`cairn upload ${this.options.owner}`, uploadTimeout(photo), async () => {
      const entry = nextToUpload(await this.table.list());
      let retryIn: number | undefined;
      try {
        if (entry) await this.table.update(entry.key, { media: await this.upload(entry.guess.photo!) });
      } catch (error) {
        retryIn = await this.handleFailure(entry!, asApiError(error));
      }
      await this.reload();
      this.notifyTabs(false);
      if (retryIn === undefined) void this.sender.run();
      return retryIn;
    });
  }

  private async drain(lost: AbortSignal): Promise<number | undefined> {
    const isHeld = (e: StoredEntry) => (e.notBefore ?? 0) > serverClock.now() && !this.early.has(e.key);
    for (let retryIn: number | undefined; ;) {
      const entries = await this.reload();
      if (retryIn !== undefined || this.options.stopped.aborted) return retryIn;
      if (lost.aborted) return LOCK_TIMEOUT;
      if (nextToUpload(entries)) void this.uploader.run();
      const codes = entries.filter((e) => this.mayMatchNow(e));
      for (const code of codes) await this.resend(code);
      if (codes.length > 0) continue;
      const entry = nextToSend(entries, isHeld);
      if (!entry) {
        const ends = entries.filter((e) => e.status === 'queued' && isHeld(e)).map((e) => e.notBefore!);
        return ends.length > 0 ? Math.min(...ends) - serverClock.now() : undefined;
      }
      this.early.delete(entry.key);
      try {
        const result = await this.send(entry);
        this.failures = 0;
        const kept =
          !!result &&
          cameEarly(entry, result, entries[entries.indexOf(entry) - 1]) &&
          (entry.resends ?? 0) < MAX_RESENDS;
        await this.settle(entry, { status: 'accepted', result, kept, problem: undefined });
      } catch (error) {
        retryIn = await this.handleFailure(entry, asApiError(error));
      }
      this.notifyTabs(false);
    }
  }

  private async send(entry: StoredEntry): Promise<Submission | undefined> {
    const { key, guess, player, claimedAt, delayed, media, origin } = entry;
    const { hunt, team } = this.options;
    const { photo, mayFinish, hint, skip, ...fields } = guess;
    const no_finish = guess.clue || mayFinish ? undefined : true;
    const waited = delayed || serverClock.now() - Date.parse(claimedAt) >= WAITED;
    const claimed_at = waited || this.options.nearDeadline?.() ? claimedAt : undefined;
    const proof = claimed_at && origin ? { contact: origin.contact, phone: origin.phone } : {};
    const common = { player: player || undefined, claimed_at, ...proof };
    const params = { path: { hunt, team }, header: { 'Idempotency-Key': key } };
    if (hint || skip) {
      const purchase = { ...common, clue: guess.clue! };
      const { clue } = hint
        ? await body(api.POST('/v1/hunts/{hunt}/teams/{team}/hints', { params, body: { ...purchase, hint } }))
        : await body(api.POST('/v1/hunts/{hunt}/teams/{team}/skips', { params, body: purchase }));
      if (clue !== guess.clue) throw new Error('the response is not from a node');
      return undefined;
    }
    const sent = { ...fields, ...common, media, no_finish };
    const result = await (this.options.submit?.(key, sent) ??
      body(api.POST('/v1/hunts/{hunt}/teams/{team}/submissions', { params, body: sent })));
    if (result.key !== key) throw new Error('the response is not from a node'); // a captive portal may send JSON
    return result;
  }

  private async upload(photo: Blob): Promise<string> {
    const { hunt, team } = this.options;
    const uploaded = api.POST('/v1/hunts/{hunt}/media', {
      params: { path: { hunt }, query: { team } },
      headers: { 'Content-Type': photo.type },
      body: '',
      bodySerializer: () => photo,
      ...withTimeout(uploadTimeout(photo)),
    });
    return (await body(uploaded)).id;
  }

  /** Records a failed attempt. It returns the milliseconds until the next one if no other guess may be sent before. */
  private async handleFailure(entry: StoredEntry, error: ApiError): Promise<number | undefined> {
    const { problem } = error;
    if (mustWait(error)) {
      const notBefore = serverClock.now() + (problem.retry_after_ms ?? 1000);
      const heldThrough = entry.heldThrough ?? (await this.table.list()).at(-1)?.order;
      await this.table.update(entry.key, { problem, notBefore, heldThrough });
      await this.markDelayed();
      return undefined;
    }
    if (error.code === 'invalid' && entry.media && !entry.resends) {
      // The upload may have expired.
      await this.table.update(entry.key, { media: undefined, resends: 1 });
      return undefined;
    }
    if (error.code === 'would_finish' && !entry.guess.mayFinish) {
      // The player may have confirmed the finish during this attempt.
      const entries = await this.table.list();
      if (entries.some((e) => e.key === entry.key && e.guess.mayFinish)) return undefined;
    }
    if (await this.isDefinitive(error)) {
      await this.settle(entry, { status: 'rejected', problem });
      return undefined;
    }
    await this.table.update(entry.key, { problem, notBefore: undefined });
    await this.markDelayed();
    return backoff(this.failures++, problem.retry_after_ms);
  }

  private async markDelayed(): Promise<void> {
    for (const { key, status, delayed } of await this.table.list()) {
      if (status === 'queued' && !delayed) await this.table.update(key, { delayed: true });
    }
  }

  private async isDefinitive({ code, transient }: ApiError): Promise<boolean> {
    if (transient || code === 'hunt_paused') return false;
    if (!SESSION_ERRORS.includes(code)) return true;
    return (await this.options.verifySession()) === true && code !== 'unauthenticated';
  }

  private async settle(entry: StoredEntry, outcome: Partial<StoredEntry>): Promise<void> {
    await this.table.update(entry.key, { ...outcome, notBefore: undefined });
    const older = (await this.table.list()).filter((e) => e.status === 'accepted' && e.key !== entry.key);
    const excess = [
      ...older.filter((e) => !e.delayed).slice(0, 1 - MAX_ACCEPTED),
      ...older.filter((e) => e.delayed).slice(0, 1 - MAX_DELAYED),
    ];
    for (const { key } of excess) await this.table.remove(key);
  }
}
