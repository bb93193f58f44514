/**
 * Decides between the server's state and the provisional one. Invariants:
 *
 * 1. A provisional outcome appears together with the state that it leads to, and does not change afterwards.
 * 2. The provisional state stays until every action with such an outcome is settled, and the server's state was read
 *    after that.
 * 3. A new checkpoint does not take back the outcome of an action that is still queued; see accepts.
 */

import { isVisible, sleep } from '../data/browser';
import type { Connection, Entry, GameState, Guess, Provisional } from '../data/model';
import type { Observable } from '../data/observable';
import { isMove, type Outbox } from '../data/outbox';
import { localMediaId } from '../data/page';
import { Task } from '../data/task';
import { serverClock } from '../data/time';
import { isOverruled } from './differences';
import type { Action, Output } from './engine-protocol';
import { isAhead, merge } from './merge';
import type { Base } from './storage';

/** How many milliseconds a connection that seems to work gets before the phone shows its own result. */
export const SERVER_WAIT = 1200;
/** The same for a guess that needs an upload. */
const UPLOAD_WAIT = 8000;
/** Milliseconds between attempts to read the server's state. Each one opens a connection. */
const RETRY_WAIT = 5000;

/** The rejections that the player can act on. Others may be due to an old checkpoint, and are left to the server. */
const SHOWN_PROBLEMS = ['poor_fix', 'not_there', 'would_finish', 'cooldown'];

export interface OverlayOptions {
  server: Observable<GameState>;
  connection: Observable<Connection>;
  base: Observable<Base | undefined>;
  outbox: Outbox;
  /** See GameStore.reread. */
  reread(): Promise<boolean>;
  /** Runs the engine, and makes the files of its result readable. The result is undefined if the engine failed. */
  evaluate(base: Base, actions: Action[]): Promise<Output | undefined>;
  /** Called after state or entries may have changed. */
  changed(): void;
  stopped: AbortSignal;
}

function toAction(key: string, at: number, guess: Guess, player?: string): Action {
  const { clue, answer, position, photo, hint, skip, mayFinish } = guess;
  if (hint) return { key, at, hint: { clue: clue!, hint, player } };
  if (skip) return { key, at, skip: { clue: clue!, player } };
  const upload = photo && (photo.type.startsWith('video/') ? 'video' : 'photo');
  const media = photo && localMediaId(key);
  return { key, at, upload, guess: { clue, answer, media, position, player, no_finish: !clue && !mayFinish } };
}

function toProvisional({ key, guess }: Entry, output: Output): Provisional | undefined {
  const outcome = output.outcomes.find((outcome) => outcome.key === key);
  const clue = output.clues.clues.find(({ id }) => id === (guess.clue ?? outcome?.submission?.clue));
  if (outcome?.state === 'judged') return { result: outcome.submission, title: clue?.title, choices: clue?.choices };
  return SHOWN_PROBLEMS.includes(outcome?.problem?.code ?? '') ? { problem: outcome!.problem } : undefined;
}

/** Confirming the finish makes an entry another action under the same key. */
function actionId({ key, guess }: Entry): string {
  return `${key} ${!!guess.mayFinish}`;
}

export class Overlay {
  /** Whether the provisional state is shown. */
  private active = false;
  /** The last evaluation. */
  private last?: { base: Base; ids: string[]; output?: Output };
  private merged?: { server: GameState; output: Output; state: GameState };
  /** The outcomes that this tab has shown, by actionId. The outbox has them only after a write. */
  private readonly shown = new Map<string, Provisional>();
  private readonly evaluator: Task;
  private readonly reconciler: Task;

  constructor(private readonly options: OverlayOptions) {
    const { server, connection, base, outbox, stopped } = options;
    this.evaluator = new Task(() => this.evaluate(), stopped);
    this.reconciler = new Task(() => this.reconcile(), stopped);
    for (const input of [server, connection, base, outbox.state]) {
      const unsubscribe = input.subscribe(() => void this.update());
      stopped.addEventListener('abort', unsubscribe);
    }
  }

  /** Resolves once the state and the entries reflect the current inputs. */
  update(): Promise<void> {
    return this.evaluator.run();
  }

  /** Applies a change by time that a timer has missed. */
  updateIfExpired(): void {
    if (this.expiresAt() <= serverClock.now()) void this.update();
  }

  state(): GameState {
    const server = this.options.server.get();
    const output = this.last?.output;
    if (!this.active || !output) return server;
    if (this.merged?.server !== server || this.merged.output !== output) {
      this.merged = { server, output, state: merge(server, output) };
    }
    return this.merged.state;
  }

  entries(): Entry[] {
    return this.options.outbox.state.get().entries.map((entry) => ({
      ...entry,
      provisional: entry.provisional ?? this.shown.get(actionId(entry)),
      judging: !!this.options.base.get() && entry.problem?.status !== 409 && !this.last?.ids.includes(actionId(entry)),
    }));
  }

  /** The number of clues that are unlocked, but that only the server can show. */
  withheld(): number {
    return this.isConnected() ? 0 : (this.last?.output?.withheld ?? 0);
  }

  isConnected(): boolean {
    return ['live', 'polling'].includes(this.options.connection.get());
  }

  /** Reports whether the rules on the phone allow an action now. */
  async allows(guess: Guess): Promise<boolean> {
    const base = this.options.base.get();
    if (!base) return false;
    const trial: Entry = {
      key: 'trial',
      guess,
      claimedAt: new Date(serverClock.now()).toISOString(),
      status: 'queued',
    };
    const output = await this.run(base, [...this.entriesAfter(base), trial]);
    return output?.outcomes.at(-1)?.state === 'judged';
  }

  /**
   * Reports whether a base may replace the current one. During a pause, or after a teammate's finish, the engine would
   * reject queued actions that the server may yet accept.
   */
  async accepts(base: Base): Promise<boolean> {
    const pending = this.pending().filter(({ provisional }) => !provisional!.problem);
    if (pending.length === 0 || !this.last?.output) return true;
    const output = await this.run(base, this.entriesAfter(base));
    return pending.every(({ key, provisional }) => {
      const { state, submission } = output?.outcomes.find((outcome) => outcome.key === key) ?? {};
      const verdicts = [provisional!.result?.verdict, 'already_solved', 'duplicate'];
      return state === 'contained' || (state === 'judged' && verdicts.includes(submission?.verdict));
    });
  }

  /** Returns the queued entries whose outcome the player has been shown. */
  pending(): Entry[] {
    return this.entries().filter((entry) => entry.status === 'queued' && entry.provisional);
  }

  /** Returns the entries that a base may lack, except those on which the server has ruled otherwise. */
  private entriesAfter(base: Base): Entry[] {
    // Only the server sells clues for keys, and starts the clock.
    const known = this.entries().filter((entry) => !entry.guess.buy && !entry.guess.start);
    return known.filter((entry) =>
      entry.status === 'queued'
        ? entry.provisional || entry.problem?.status !== 409
        : entry.status === 'accepted' && !base.accepted.includes(entry.key) && !isOverruled(entry),
    );
  }

  private run(base: Base, entries: Entry[]): Promise<Output | undefined> {
    const player = this.options.server.get().player || undefined;
    let at = 0;
    const actions = entries.map(({ key, guess, claimedAt }) => {
      at = Math.max(at, Date.parse(claimedAt));
      return toAction(key, at, guess, player);
    });
    return this.options.evaluate(base, actions);
  }

  /** Returns the time from which an entry's provisional outcome is shown. */
  private dueAt(entry: Entry): number {
    if (this.active || !this.isConnected() || entry.delayed || isMove(entry)) return 0;
    return Date.parse(entry.claimedAt) + (entry.guess.photo ? UPLOAD_WAIT : SERVER_WAIT);
  }

  /** Returns the time at which the last result is out of date. A working connection pushes the change before. */
  private expiresAt(): number {
    const at = Date.parse(this.last?.output?.clues.next_change_at ?? '') || Infinity;
    return this.active || !this.isConnected() ? at : at + SERVER_WAIT;
  }

  /** Returns the milliseconds until the next run, if one is needed. */
  private async evaluate(): Promise<number | undefined> {
    const base = this.options.base.get();
    // A phone's camera opens each station in a new tab, so many tabs may be open. A hidden tab has an old checkpoint,
    // and would repeat the key derivations of the visible tab.
    if (!base || (this.last && !isVisible())) return undefined;
    const later = this.entriesAfter(base);
    const ids = later.map(actionId);
    const expired = this.expiresAt() <= serverClock.now();
    if (expired || this.last?.base !== base || this.last.ids.join() !== ids.join()) {
      // If the engine fails, the player keeps the clues that it has shown.
      const output = (await this.run(base, later)) ?? (this.active ? this.last?.output : undefined);
      this.last = { base, ids, output };
    }
    if (this.options.stopped.aborted) return undefined;
    const { output } = this.last;
    const server = this.options.server.get();
    const outcomeOf = (entry: Entry) => output && toProvisional(entry, output);
    const judged = this.entries().filter(
      (entry) => entry.status === 'queued' && !entry.provisional && ids.includes(actionId(entry)) && outcomeOf(entry),
    );
    const current = base.huntVersion >= server.hunt!.version || later.some((entry) => entry.provisional);
    const missedChange = !!output && current && (expired || !this.isConnected()) && isAhead(server, output);
    const due = Math.min(...judged.map((entry) => this.dueAt(entry)));
    this.active ||= missedChange || due <= serverClock.now() || this.pending().length > 0;

    const added = this.active ? judged : [];
    for (const entry of added) this.shown.set(actionId(entry), outcomeOf(entry)!);
    this.options.changed();
    await Promise.all(added.map((entry) => this.options.outbox.setProvisional(entry.key, outcomeOf(entry)!)));
    void this.reconciler.run();

    const wait = Math.min(this.active ? Infinity : due, this.expiresAt()) - serverClock.now();
    if (wait === Infinity) return undefined;
    return wait > 0 ? wait : SERVER_WAIT;
  }

  /** Returns to the server's state once that has everything. */
  private async reconcile(): Promise<number | undefined> {
    if (!this.active || !this.isConnected() || this.pending().length > 0) return undefined;
    const count = this.shown.size;
    const current = await this.options.reread();
    if (!current) await sleep(RETRY_WAIT, this.options.stopped);
    if (!current || this.shown.size !== count || this.pending().length > 0) return 0;
    this.active = false;
    this.options.changed();
    return undefined;
  }
}
