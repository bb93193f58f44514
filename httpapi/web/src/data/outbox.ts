/**
 * The outbox of one team. Invariants:
 *
 * 1. An action is stored with its idempotency key before it is sent. Every attempt sends the same key and body, except
 *    that answerFinish removes no_finish, and that claimed_at and its proof are added once the action has waited.
 * 2. An action stays queued until the server has recorded or definitively rejected it, or the player removes it.
 * 3. Only the oldest queued action is sent, whatever it waits for. Which clue a code solves depends on what came
 *    before it, so any other order would make the result depend on the signal.
 * 4. An action that has a verdict is sent again only if a restore has lost it, and then under the same key.
 * 5. An action is sent only in the name of the team that made it.
 */

import { api, ApiError, asApiError, body, newKey, SESSION_ERRORS, withTimeout } from './api';
import { openChannel, sleep, withLock } from './browser';
import { EntryTable, nextOrder, type StoredEntry } from './entries';
import type { Entry, Guess, Origin, OutboxState, Problem, Provisional, Schemas, Submission } from './model';
import { Cell } from './observable';
import {
  asResent,
  awaitsClue,
  excessPhotos,
  isDecided,
  isLate,
  isRecorded,
  obsolete,
  restoredAt,
  restoreHeader,
  type ServerState,
  skipsWithoutTask,
} from './restore';
import { backoff, Task } from './task';
import { serverClock } from './time';

/** How often a rejected action is queued again; see Outbox.retry. */
const MAX_RETRIES = 3;
/** How many milliseconds a move that cannot be queued waits for the queue to empty. */
const TURN_TIMEOUT = 5000;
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
  /** Returns the team's state as the server last sent it. */
  server(): ServerState;
  /** Whether that state is being kept current by a connection. */
  isCurrent(): boolean;
  /** Asks the server whether the browser's session is still this team's. It is undefined if that is unknown. */
  verifySession(): Promise<boolean | undefined>;
  /** Sends a guess on the team's socket, or returns undefined if there is none. */
  submit?(key: string, guess: Schemas['NewSubmission']): Promise<Submission> | undefined;
  /** Resolves once a socket that has ended is replaced, or a guess should no longer wait for that. */
  awaitSocket?(): Promise<void>;
  /** Called when the server has accepted an action, whose effect the state may lack. */
  accepted?(): void;
  /** Whether a deadline is so near that a slow request could miss it. Then every guess claims its time. */
  nearDeadline?(): boolean;
  /** Whether the solve of a clue that the player has confirmed as the finish ends the team's play. */
  endsPlay?(clue?: string): boolean;
  stopped: AbortSignal;
}

/** Whether the server recorded a guess as not made at its place. Its key is spent, although it was rejected. */
export function isMiss({ problem }: Entry): boolean {
  return problem?.code === 'poor_fix' || problem?.code === 'not_there';
}

/** Whether an entry is not a guess, but a hint, a skip, a purchase with keys or the start. */
export function isMove({ guess }: Entry): boolean {
  return !!(guess.hint || guess.skip || guess.buy || guess.start);
}

/** Whether a queued code would finish, by the server or by the phone's engine, so that the player must be asked. */
export function awaitsConfirmation({ status, guess, problem, provisional }: Entry): boolean {
  const wouldFinish = [problem, provisional?.problem].some((outcome) => outcome?.code === 'would_finish');
  return status === 'queued' && !guess.mayFinish && wouldFinish;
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

function needsUpload({ status, guess, media }: StoredEntry): boolean {
  return status === 'queued' && !!guess.photo && !media;
}

/** A recalled photo waits for its withdrawal, even if a response to its submission has arrived since. */
function firstQueued(entries: StoredEntry[]): StoredEntry | undefined {
  return entries.find((e) => e.status === 'queued' || e.recalled);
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

/** What the outbox keeps of the response to an action. Only a guess has a result. */
interface Acceptance {
  result?: Submission;
  receipt?: string;
}

type KeptMove = Pick<StoredEntry, 'key' | 'guess' | 'player' | 'origin'>;

export class Outbox {
  readonly state = new Cell<OutboxState>({ entries: [], durable: true });
  private readonly table: EntryTable;
  private readonly sender: Task;
  private readonly notifyTabs: (added: boolean) => void;
  /** The keys that predate this page. Their guesses are delayed even if no attempt has failed. */
  private readonly inherited: Promise<Set<string>>;
  private failures = 0;
  /** Whether to try a held action before its wait ends. */
  private early = false;
  private upload?: { key: string; abort: AbortController };
  /** Resolves once no move is being sent by sendInTurn. */
  private move: Promise<unknown> = Promise.resolve();

  constructor(private readonly options: OutboxOptions) {
    this.table = new EntryTable(options.owner);
    this.inherited = this.table.list().then((entries) => new Set(entries.map(({ key }) => key)));
    this.sender = new Task(() => this.drainExclusively(), options.stopped);
    // Every tab tries to send a new guess, because the one that added it may be closed first.
    const changed = (added: boolean) => void this.reload().then(() => (added ? this.sender.run() : undefined));
    this.notifyTabs = openChannel(`cairn outbox ${options.owner}`, changed, options.stopped);
    void this.sender.run();
  }

  /** Stores a guess and returns its key. It replaces the same guess from a position that missed. */
  async add(guess: Guess, player: string, origin?: Origin): Promise<string> {
    const [key, claimedAt] = [newKey(), new Date(serverClock.now()).toISOString()];
    const delayed = this.state.get().entries.some((e) => e.status === 'queued' && e.delayed);
    await this.table.add({ key, guess, player, claimedAt, delayed, origin, status: 'queued' });
    const same = (e: StoredEntry) => !e.hasPhoto && e.guess.clue === guess.clue && e.guess.answer === guess.answer;
    await this.forget((e) => e.key !== key && isMiss(e) && same(e));
    await this.changed();
    return key;
  }

  /**
   * Sends a move that is never queued, because its price may change. It follows all queued actions, and later ones
   * wait for it. If the queue does not empty, it rejects with offline or unsent_guesses, and nothing is sent.
   *
   * With `kept`, the move is sent again after a restore, like an accepted guess.
   */
  async sendInTurn<T>(send: (header: ReturnType<typeof restoreHeader>) => Promise<T>, kept?: KeptMove): Promise<T> {
    await Promise.race([this.sender.run(), sleep(TURN_TIMEOUT, this.options.stopped)]);
    const server = this.options.server();
    const entries = await this.reconcileWith(server);
    const waiting = firstQueued(entries);
    if (waiting) {
      const code = waiting.problem?.code === 'offline' ? 'offline' : 'unsent_guesses';
      throw new ApiError({ type: 'about:blank', title: 'Earlier guesses have not been sent', status: 0, code });
    }

    const [order, claimedAt] = [nextOrder(entries), new Date(serverClock.now()).toISOString()];
    const sending = send(restoreHeader(server));
    this.move = Promise.allSettled([this.move, sending]);
    const result = await sending;

    if (kept) await this.keep({ ...kept, claimedAt }, (result as Acceptance | undefined)?.receipt, order, server);
    return result;
  }

  /**
   * Stores a move that the server has accepted with the receipt `stamp`, so that it is sent again after a restore.
   * `order` is the local time at which it was sent, and `server` the state at that time.
   */
  async keep(
    move: KeptMove & Pick<StoredEntry, 'claimedAt'>,
    stamp: string | undefined,
    order: number,
    server = this.options.server(),
  ): Promise<void> {
    const solves = move.guess.buy ? server.team?.solves : undefined;
    const withoutTask = skipsWithoutTask(move.guess, server);
    const receipt = { at: serverClock.now(), restoredAt: restoredAt(server), solves, withoutTask, stamp };
    await this.table.add({ ...move, receipt, status: 'accepted', hidden: true }, order);
  }

  /** Removes an entry from the player's view. An accepted one is still kept in case of a restore. */
  async discard(key: string): Promise<void> {
    const entry = (await this.table.list()).find((e) => e.key === key);
    if (entry && (entry.status === 'accepted' || isLate(entry))) await this.table.modify(key, () => ({ hidden: true }));
    else await this.table.remove(key);
    await this.changed();
  }

  /**
   * Stops the delivery of some photos, and returns the entries of those that were uploaded. The outbox withdraws the
   * entries that are `recalled`, now or once it has a signal. The caller withdraws the others.
   */
  async recall(selected: (entry: Entry) => boolean): Promise<Entry[]> {
    for (const { key } of (await this.table.list()).filter(selected)) {
      await this.table.modify(key, ({ status }) => (status === 'queued' ? { recalled: true } : undefined));
    }
    await this.forget((e) => selected(e) && needsUpload(e));

    // A submission may be on its way, and holds back the queue. The withdrawal must overtake it, so it has no turn.
    const uploaded = (await this.reload()).filter(selected);
    for (const entry of uploaded.filter(({ recalled }) => recalled)) {
      if (await this.withdraw(entry).catch(() => false)) await this.table.remove(entry.key);
    }
    await this.changed();
    return uploaded;
  }

  /** Records the outcome that the player was shown. */
  async setProvisional(key: string, provisional: Provisional): Promise<void> {
    await this.table.update(key, { provisional, delayed: true });
    await this.reload();
    this.notifyTabs(false);
  }

  /**
   * Queues rejected entries again, each at most MAX_RETRIES times. Their keys must not be spent. An action stays
   * rejected if the server has accepted a later one. A hint is the exception: the player has read it, so it must be
   * paid for, and its position in the order can only cost the team.
   */
  async retry(selected: (entry: Entry) => boolean): Promise<void> {
    const all = await this.table.list();
    const lastAccepted = all.findLastIndex((e) => e.status === 'accepted');
    const entries = all
      .filter((e, i) => e.status === 'rejected' && !e.afterFinish && (i > lastAccepted || e.guess.hint))
      .filter((e) => !e.notWithdrawn && (e.retries ?? 0) < MAX_RETRIES && selected(e));
    for (const { key, retries = 0 } of entries) {
      await this.table.update(key, { status: 'queued', problem: undefined, hidden: false, retries: retries + 1 });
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

  /** Decides on a code that would finish. If confirmed, it keeps its position and its time; otherwise it is rejected. */
  async answerFinish(key: string, confirmed: boolean): Promise<void> {
    await this.table.modify(key, (entry) => {
      const { status, guess, problem, provisional } = entry;
      if (status !== 'queued' || guess.mayFinish) return undefined;
      if (confirmed) return { guess: { ...guess, mayFinish: true }, problem: undefined, provisional: undefined };
      return { status: 'rejected', problem: provisional?.problem ?? problem };
    });
    await this.changed();
  }

  /** Sends without waiting for a backoff. With cooldowns, it also tries a held action, whose wait may have been lifted. */
  flush({ cooldowns = false } = {}): Promise<void> {
    this.early ||= cooldowns;
    return this.sender.run();
  }

  /** Reads the entries from storage into the state. It returns the hidden ones too. */
  async reload(): Promise<StoredEntry[]> {
    const entries = await this.table.list();
    const first = firstQueued(entries);
    this.state.set({
      entries: entries.filter((e) => !e.hidden),
      notWithdrawn: entries.filter((e) => e.notWithdrawn),
      durable: this.table.durable,
      awaitsClue: !!first && awaitsClue(first, this.options.server()),
    });

    // A long upload holds back everything else, so it must end when the player removes its guess.
    if (this.upload && !entries.some((e) => e.key === this.upload!.key)) this.upload.abort.abort();
    return entries;
  }

  /** Applies a change of the server's state to the accepted actions, without cutting a backoff short. */
  async reconcile(): Promise<void> {
    const first = firstQueued(await this.reconcileWith(this.options.server()));
    if (first?.needs && !first.problem) void this.sender.run();
  }

  /** Sends the actions that a restore has lost, even if their clues are locked again. */
  async stopAwaitingClues(): Promise<void> {
    for (const { key, needs } of await this.table.list()) {
      if (needs) await this.table.update(key, { needs: undefined });
    }
    await this.changed();
  }

  /** Deletes what must no longer be kept, and queues again what a restore has lost. It returns all entries. */
  private async reconcileWith(server: ServerState): Promise<StoredEntry[]> {
    let entries = await this.reload();
    const [deleted, photos] = [obsolete(entries, server, serverClock.now()), excessPhotos(entries)];
    for (const { key } of deleted) await this.table.remove(key);
    for (const { key } of photos) await this.table.modify(key, () => ({ hasPhoto: false }));

    // A tab whose state is old has an earlier restoredAt than the receipts of other tabs, and leaves those alone.
    const restored = restoredAt(server);
    const predates = (e: StoredEntry) =>
      (e.status === 'accepted' || isLate(e)) && !!e.receipt && e.receipt.restoredAt < restored;
    const unchecked = entries.filter(predates);
    for (const { key } of unchecked) {
      await this.table.modify(key, (entry) => {
        if (!predates(entry)) return undefined;
        if (isRecorded(entry, server)) return { receipt: { ...entry.receipt!, restoredAt: restored } };
        return asResent(entry);
      });
    }

    // Once the organizers have decided on late play, the timeline says so.
    const decided = entries.filter((e) => !e.hidden && !predates(e) && isDecided(e, server.timeline));
    for (const { key } of decided) await this.table.update(key, { hidden: true });

    if (deleted.length + photos.length + unchecked.length + decided.length > 0) {
      entries = await this.reload();
      this.notifyTabs(false);
      if (unchecked.length > 0) void this.sender.run();
    }
    return entries;
  }

  /** Shows a change of the queue in all tabs, and sends what can be sent. */
  private async changed(): Promise<void> {
    await this.reload();
    this.notifyTabs(true);
    void this.sender.run();
  }

  /** Returns the milliseconds until the next attempt, if one is needed. */
  private async drainExclusively(): Promise<number | undefined> {
    const first = firstQueued(await this.reconcileWith(this.options.server()));
    this.early &&= !!first;
    if (!first) return undefined;

    // Moves and photos need a request in any case, and a guess must not miss a deadline by waiting.
    if (!isMove(first) && !needsUpload(first) && !this.options.nearDeadline?.()) await this.options.awaitSocket?.();

    const wait = needsUpload(first) ? uploadTimeout(first.guess.photo!) : LOCK_TIMEOUT;
    return exclusively(`cairn outbox ${this.options.owner}`, wait, (lost) => this.drain(lost));
  }

  private async drain(lost: AbortSignal): Promise<number | undefined> {
    for (let retryIn: number | undefined; ;) {
      await this.move;
      const server = this.options.server();
      const entry = firstQueued(await this.reconcileWith(server));
      if (retryIn !== undefined || this.options.stopped.aborted) return retryIn;
      if (lost.aborted) return LOCK_TIMEOUT;

      // With a signal, the player answers this question before doing anything else. Later actions therefore wait.
      if (!entry || awaitsConfirmation(entry)) return undefined;

      // The team may have been reset or erased since the restore, which only a current state shows.
      if (entry.resent && !this.options.isCurrent()) return undefined;
      if (awaitsClue(entry, server)) return undefined;

      const wait = this.early ? 0 : (entry.notBefore ?? 0) - serverClock.now();
      if (wait > 0) return wait;
      this.early = false;

      try {
        if (entry.recalled) await this.completeRecall(entry, server);
        else if (needsUpload(entry)) await this.uploadPhoto(entry, server);
        else await this.accept(entry, await this.send(entry, server), server);
        this.failures = 0;
      } catch (error) {
        retryIn = await this.handleFailure(entry, asApiError(error), server);
      }
      this.notifyTabs(false);
    }
  }

  /** Sends an action that follows from a state of the server. If there was a restore since, the server rejects it. */
  private async send(entry: StoredEntry, server: ServerState): Promise<Acceptance> {
    const { key, guess, player, claimedAt, delayed, afterFinish, media, origin, countedFor } = entry;
    const { hunt, team } = this.options;
    const { photo, mayFinish, hint, skip, buy, start, ...fields } = guess;
    const params = { path: { hunt, team }, header: { 'Idempotency-Key': key, ...restoreHeader(server) } };

    // The grace period of a finish is for the guesses of teammates. A claim would let this phone's own use it too,
    // although with a signal they would have been rejected.
    const waited = delayed || serverClock.now() - Date.parse(claimedAt) >= WAITED;
    const claimed_at = !afterFinish && (waited || this.options.nearDeadline?.()) ? claimedAt : undefined;
    const proof = claimed_at ? { contact: entry.receipt?.stamp ?? origin?.contact, phone: origin?.phone } : {};
    const common = { player: player || undefined, claimed_at, ...proof };

    if (start) {
      const { id, receipt } = await body(api.POST('/v1/hunts/{hunt}/teams/{team}/start', { params, body: common }));
      if (id !== team) throw new Error('the response is not from a node');
      return { receipt };
    }
    if (hint || skip || buy) {
      const purchase = { ...common, clue: guess.clue! };
      const { clue, receipt } = hint
        ? await body(api.POST('/v1/hunts/{hunt}/teams/{team}/hints', { params, body: { ...purchase, hint } }))
        : skip
          ? await body(api.POST('/v1/hunts/{hunt}/teams/{team}/skips', { params, body: purchase }))
          : await body(api.POST('/v1/hunts/{hunt}/teams/{team}/purchases', { params, body: purchase }));
      if (clue !== guess.clue) throw new Error('the response is not from a node');
      return { receipt };
    }

    // A message on a socket has no header. It needs none if the socket's state has the same restore.
    const no_finish = guess.clue || mayFinish ? undefined : true;
    const sent = { ...fields, ...common, media, no_finish, counted_for: countedFor };
    const sameRestore = restoredAt(this.options.server()) === restoredAt(server);
    const onSocket = sameRestore ? this.options.submit?.(key, sent) : undefined;
    const result = await (onSocket ??
      body(api.POST('/v1/hunts/{hunt}/teams/{team}/submissions', { params, body: sent })));
    if (result.key !== key) throw new Error('the response is not from a node'); // a captive portal may send JSON
    return { result, receipt: result.receipt };
  }

  /** Withdraws the photo of an entry, or its upload. It returns false if the server has found neither. */
  private async withdraw({ key, guess, media }: StoredEntry): Promise<boolean> {
    const { hunt, team } = this.options;
    const params = { path: { hunt, team }, header: { 'Idempotency-Key': `${key}-withdrawal` } };
    const request = { params, body: { clue: guess.clue, media: media! } };
    try {
      await api.POST('/v1/hunts/{hunt}/teams/{team}/withdrawals', request);
    } catch (error) {
      if (asApiError(error).code === 'not_found') return false;
      throw error;
    }
    this.options.accepted?.();
    return true;
  }

  private async completeRecall(entry: StoredEntry, server: ServerState): Promise<void> {
    // The server keeps an upload that the team has also sent for another clue, so the submission could still arrive.
    // Only a response to that submission ends the doubt.
    if (entry.media && !(await this.withdraw(entry))) {
      await this.send(entry, server).catch((error) => {
        if (asApiError(error).transient) throw error;
      });
      await this.withdraw(entry);
    }
    await this.table.remove(entry.key);
  }

  private async uploadPhoto({ key, guess, claimedAt, afterFinish }: StoredEntry, server: ServerState): Promise<void> {
    const { hunt, team } = this.options;
    const photo = guess.photo!;
    const abort = new AbortController();
    this.upload = { key, abort };
    try {
      const uploaded = api.POST('/v1/hunts/{hunt}/media', {
        params: {
          path: { hunt },
          query: { team, claimed_at: afterFinish ? undefined : claimedAt },
          header: restoreHeader(server),
        },
        headers: { 'Content-Type': photo.type },
        body: '',
        bodySerializer: () => photo,
        signal: abort.signal,
        ...withTimeout(uploadTimeout(photo)),
      });
      const { id } = await body(uploaded);
      if (!id) throw new Error('the response is not from a node');
      await this.table.update(key, { media: id });
    } catch (error) {
      if (!abort.signal.aborted) throw error;
    } finally {
      this.upload = undefined;
    }
  }

  private async accept(entry: StoredEntry, acceptance: Acceptance, server: ServerState): Promise<void> {
    const { result } = acceptance;
    this.options.accepted?.();

    // The later actions are marked first, so that closing the page between the two steps cannot skip that.
    const finishes = entry.guess.mayFinish && result?.verdict === 'correct' && this.options.endsPlay?.(result.clue);
    if (finishes) {
      const later = (await this.table.list()).filter((e) => e.status === 'queued' && e.order > entry.order);
      for (const { key } of later) await this.table.update(key, { afterFinish: true });
    }

    const solves = finishes ? result.solves - 1 : entry.receipt?.solves;
    const at = Date.parse(result?.at ?? '') || serverClock.now();
    const withoutTask = skipsWithoutTask(entry.guess, server);
    const stamp = entry.receipt?.stamp ?? acceptance.receipt;
    const receipt = { at, restoredAt: restoredAt(server), solves, withoutTask, stamp };
    await this.table.update(entry.key, {
      ...((await this.inherited).has(entry.key) && { delayed: true }),
      status: 'accepted',
      result,
      receipt,
      problem: undefined,
      notBefore: undefined,
    });
  }

  /** Records a failed attempt. It returns the milliseconds until the next one, unless the entry's state decides that. */
  private async handleFailure(entry: StoredEntry, error: ApiError, server: ServerState): Promise<number | undefined> {
    const { problem } = error;
    if (entry.recalled && (await this.isDefinitive(entry, error))) {
      await this.rejectWithdrawal(entry, problem);
      return undefined;
    }

    if (mustWait(error)) {
      const notBefore = serverClock.now() + (problem.retry_after_ms ?? 1000);
      await this.table.update(entry.key, { problem, notBefore });
      await this.markDelayed();
      return undefined;
    }

    // The upload may have expired, or have been lost in a restore.
    if (error.code === 'invalid' && entry.media && entry.guess.photo && !entry.reuploaded) {
      await this.table.update(entry.key, { media: undefined, reuploaded: true });
      return undefined;
    }

    // If the engine has asked first, the player may have answered during this attempt.
    if (error.code === 'would_finish' && !entry.guess.mayFinish) {
      await this.table.modify(entry.key, (e) =>
        e.status === 'queued' && !e.guess.mayFinish ? { problem } : undefined,
      );
      return undefined;
    }

    if (await this.isDefinitive(entry, error)) {
      await this.reject(entry, problem, server);
      return undefined;
    }
    await this.table.update(entry.key, { problem, notBefore: undefined });
    await this.markDelayed();
    return backoff(this.failures++, problem.retry_after_ms);
  }

  /** The server may still have the photo. The entry is never sent again, and remains only to tell the player. */
  private async rejectWithdrawal({ key }: StoredEntry, problem: Problem): Promise<void> {
    const unsent = { status: 'rejected', recalled: false, hidden: true, hasPhoto: false } as const;
    await this.table.modify(key, () => ({ ...unsent, problem, notWithdrawn: true }));
  }

  private async reject({ key }: StoredEntry, problem: Problem, server: ServerState): Promise<void> {
    await this.table.update(key, { status: 'rejected', problem, notBefore: undefined });
    if (!problem.late) return;

    // The server keeps late play for the organizers, so a restore can lose it like an accepted action. It unlocks no
    // clue, so the actions after it must not wait for theirs.
    await this.table.update(key, { receipt: { at: serverClock.earliest(), restoredAt: restoredAt(server) } });
    for (const later of await this.table.list()) {
      if (later.needs) await this.table.update(later.key, { needs: undefined });
    }
  }

  private async markDelayed(): Promise<void> {
    for (const { key, status, delayed } of await this.table.list()) {
      if (status === 'queued' && !delayed) await this.table.update(key, { delayed: true });
    }
  }

  private async isDefinitive({ resent }: StoredEntry, { code, transient }: ApiError): Promise<boolean> {
    if (transient || code === 'hunt_paused') return false;

    // There was a restore, which the state will show once it has reconnected. The backup may also predate the start
    // of the hunt or of the team, which staff then have to enter again.
    if (code === 'precondition_failed' || (resent && code === 'hunt_not_open')) return false;

    if (!SESSION_ERRORS.includes(code)) return true;
    return (await this.options.verifySession()) === true && code !== 'unauthenticated';
  }
}
