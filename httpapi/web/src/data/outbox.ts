/**
 * The outbox of one team. Invariants:
 *
 * 1. A guess is stored with its idempotency key before it is sent, and every attempt sends the same key and body,
 *    except that confirmFinish removes no_finish.
 * 2. A guess stays queued until the server has recorded or definitively rejected it.
 * 3. A guess is not sent while an earlier one is queued, unless that one waits for a cooldown; see nextToSend.
 * 4. A guess is sent only in the name of the team that made it.
 */

import { api, asApiError, body, newKey, SESSION_ERRORS, withTimeout, type ApiError } from './api';
import { openChannel, withLock } from './browser';
import { EntryTable, type StoredEntry } from './entries';
import type { Guess, OutboxState, Schemas, Submission } from './model';
import { Cell } from './observable';
import { backoff, Task } from './task';
import { serverClock } from './time';

/** How many accepted guesses are kept. The timeline has them all. */
export const MAX_ACCEPTED = 20;
/** Milliseconds after which the lock is taken from another tab, which may be frozen. */
export const LOCK_TIMEOUT = 20_000;
/** An upload gets this long, plus the time that it takes at 4 kB/s. */
const UPLOAD_TIMEOUT = 30_000;

export interface OutboxOptions {
  hunt: string;
  team: string;
  /** Distinguishes the team from one with the same id in a deleted hunt. */
  owner: string;
  /** Asks the server whether the browser's session is still this team's. It is undefined if that is unknown. */
  verifySession(): Promise<boolean | undefined>;
  /** Sends a guess on the team's socket, or returns undefined if there is none. */
  submit?(key: string, guess: Schemas['NewSubmission']): Promise<Submission> | undefined;
  stopped: AbortSignal;
}

/**
 * Returns the next entry to send. A cooldown holds back the guesses at its own clue only, so that the team can play on.
 * It also holds back dependent guesses that were queued before it was known: a station's code would be judged
 * incorrect if it overtook the answer that unlocks the station.
 */
export function nextToSend(entries: StoredEntry[], isHeld: (entry: StoredEntry) => boolean): StoredEntry | undefined {
  const held: StoredEntry[] = [];
  for (const entry of entries.filter((e) => e.status === 'queued')) {
    const behind = (h: StoredEntry) =>
      h.guess.clue === entry.guess.clue || (entry.dependent && entry.order <= (h.heldThrough ?? 0));
    if (!isHeld(entry) && !held.some(behind)) return entry;
    held.push(entry);
  }
  return undefined;
}

export class Outbox {
  readonly state = new Cell<OutboxState>({ entries: [], durable: true });
  private readonly table: EntryTable;
  private readonly sender: Task;
  private readonly notifyTabs: (added: boolean) => void;
  private failures = 0;
  /** The keys of held entries to try again before their cooldown ends. */
  private early = new Set<string>();

  constructor(private readonly options: OutboxOptions) {
    this.table = new EntryTable(options.owner);
    this.sender = new Task(() => this.drainExclusively(), options.stopped);
    // Every tab tries to send a new guess, because the one that added it may be closed first.
    const changed = (added: boolean) => void (added ? this.sender.run() : this.reload());
    this.notifyTabs = openChannel(`cairn outbox ${options.owner}`, changed, options.stopped);
    void this.sender.run();
  }

  /** Stores a guess and returns its key. */
  async add(guess: Guess, player: string, dependent: boolean): Promise<string> {
    const [key, claimedAt] = [newKey(), new Date(serverClock.now()).toISOString()];
    await this.table.add({ key, guess, player, dependent, claimedAt, status: 'queued' });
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
    const entry = entries.find((e) => e.key === key && e.problem?.code === 'would_finish');
    if (!entry) return;
    const [guess, order] = [{ ...entry.guess, mayFinish: true }, entries.at(-1)!.order + 1];
    await this.table.update(key, { guess, order, status: 'queued', problem: undefined });
    await this.reload();
    this.notifyTabs(true);
    void this.sender.run();
  }

  /** Sends without waiting for a backoff. With cooldowns, it also tries held guesses, whose wait may have been lifted. */
  flush({ cooldowns = false } = {}): Promise<void> {
    if (cooldowns) this.early = new Set(this.state.get().entries.map((e) => e.key));
    return this.sender.run();
  }

  private async reload(): Promise<StoredEntry[]> {
    const entries = await this.table.list();
    this.state.set({ entries, durable: this.table.durable });
    return entries;
  }

  /** Returns the milliseconds until the next attempt, if one is needed. */
  private async drainExclusively(): Promise<number | undefined> {
    if (!(await this.reload()).some((e) => e.status === 'queued')) return undefined;
    let delay: number | undefined;
    const drain = async (lost: AbortSignal) => void (delay = await this.drain(lost));
    const timeout = new AbortController();
    const timer = setTimeout(() => timeout.abort(), LOCK_TIMEOUT);
    const name = `cairn outbox ${this.options.owner}`;
    if (!(await withLock(name, { signal: timeout.signal }, drain))) await withLock(name, { steal: true }, drain);
    clearTimeout(timer);
    return delay;
  }

  private async drain(lost: AbortSignal): Promise<number | undefined> {
    const isHeld = (e: StoredEntry) => (e.notBefore ?? 0) > serverClock.now() && !this.early.has(e.key);
    for (let retryIn: number | undefined; ;) {
      const entries = await this.reload();
      if (retryIn !== undefined || this.options.stopped.aborted) return retryIn;
      if (lost.aborted) return LOCK_TIMEOUT;
      const entry = nextToSend(entries, isHeld);
      if (!entry) {
        const ends = entries.filter((e) => e.status === 'queued' && isHeld(e)).map((e) => e.notBefore!);
        return ends.length > 0 ? Math.min(...ends) - serverClock.now() : undefined;
      }
      this.early.delete(entry.key);
      try {
        const result = await this.send(entry);
        this.failures = 0;
        await this.settle(entry, { status: 'accepted', result, problem: undefined });
      } catch (error) {
        retryIn = await this.handleFailure(entry, asApiError(error));
      }
      this.notifyTabs(false);
    }
  }

  private async send({ key, guess, player, claimedAt, media }: StoredEntry): Promise<Submission> {
    const { hunt, team } = this.options;
    const { photo, mayFinish, ...fields } = guess;
    const no_finish = guess.clue || mayFinish ? undefined : true;
    if (photo && !media) {
      media = await this.upload(photo);
      await this.table.update(key, { media });
    }
    const sent = { ...fields, media, player: player || undefined, claimed_at: claimedAt, no_finish };
    const params = { path: { hunt, team }, header: { 'Idempotency-Key': key } };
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
      ...withTimeout(UPLOAD_TIMEOUT + photo.size / 4),
    });
    return (await body(uploaded)).id;
  }

  /** Records a failed attempt. It returns the milliseconds until the next one if no other guess may be sent before. */
  private async handleFailure(entry: StoredEntry, error: ApiError): Promise<number | undefined> {
    const { problem } = error;
    if (error.code === 'cooldown') {
      const notBefore = serverClock.now() + (problem.retry_after_ms ?? 1000);
      const heldThrough = entry.heldThrough ?? (await this.table.list()).at(-1)?.order;
      await this.table.update(entry.key, { problem, notBefore, heldThrough });
      return undefined;
    }
    if (error.code === 'invalid' && entry.media) {
      // The upload of an earlier attempt may have expired.
      await this.table.update(entry.key, { media: undefined });
      return undefined;
    }
    if (await this.isDefinitive(error)) {
      await this.settle(entry, { status: 'rejected', problem });
      return undefined;
    }
    await this.table.update(entry.key, { problem, notBefore: undefined });
    return backoff(this.failures++, problem.retry_after_ms);
  }

  private async isDefinitive({ code, transient }: ApiError): Promise<boolean> {
    if (transient || code === 'hunt_paused') return false;
    if (!SESSION_ERRORS.includes(code)) return true;
    return (await this.options.verifySession()) === true && code !== 'unauthenticated';
  }

  private async settle(entry: StoredEntry, outcome: Partial<StoredEntry>): Promise<void> {
    await this.table.update(entry.key, { ...outcome, notBefore: undefined });
    const older = (await this.table.list()).filter((e) => e.status === 'accepted' && e.key !== entry.key);
    for (const { key } of older.slice(0, 1 - MAX_ACCEPTED)) await this.table.remove(key);
  }
}
