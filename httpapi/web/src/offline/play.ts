/** Connects the pack and the overlay to the store and the outbox. */

import { newKey } from '../data/api';
import { isVisible, onEnvironmentChange } from '../data/browser';
import type { Entry, Guess, Origin } from '../data/model';
import type { Outbox } from '../data/outbox';
import { localMedia, localMediaId } from '../data/page';
import { phaseOf } from '../data/phase';
import type { GameStore } from '../data/store';
import { stored } from '../data/stored';
import { Task } from '../data/task';
import { serverClock } from '../data/time';
import { ClockGuard, type ClockReading } from './clock';
import { Overlay } from './overlay';
import { Pack } from './pack';
import { Reporter } from './reporter';

/** Milliseconds between two checks of the phone's clock. */
const CLOCK_INTERVAL = 5000;

export interface PlayOptions {
  owner: string;
  store: GameStore;
  outbox: Outbox;
  /** Called after the overlay's state or entries may have changed. */
  changed(): void;
  stopped: AbortSignal;
}

export class OfflinePlay {
  readonly pack: Pack;
  readonly overlay: Overlay;
  /** Resolves once the overlay has what was played before this page was opened. */
  readonly restored: Promise<void>;
  private readonly phone: string;
  private readonly reporter: Reporter;
  private readonly checkClock: () => void;
  /** What the last checkpoint was requested for. */
  private causes: unknown[] = [];
  /** Whether the server's last state let the team play. */
  private playing = false;
  /** Whether the outbox's state has what earlier pages have left. */
  private outboxRead = false;

  constructor(private readonly options: PlayOptions) {
    const { owner, store, outbox, changed, stopped } = options;
    const server = store.state;
    const { connection } = store.sync;
    const hunt = server.get().hunt!.id;

    const phone = stored(`${hunt}/phone`, '');
    phone.set(phone.get() || newKey());
    this.phone = phone.get();

    const reading = stored<ClockReading | undefined>(`${hunt}/clock`, undefined);
    const guard = new ClockGuard(serverClock, reading.get());
    this.checkClock = () => reading.set(guard.check());
    void new Task(async () => {
      this.checkClock();
      // Timers stop while a phone sleeps.
      this.overlay.updateIfExpired();
      return CLOCK_INTERVAL;
    }, stopped).run();

    this.pack = new Pack({
      owner,
      server,
      stopped,
      entries: () => outbox.state.get().entries,
      accepts: (base) => this.overlay.accepts(base),
    });
    this.overlay = new Overlay({
      server,
      connection,
      outbox,
      changed: () => {
        this.linkPhotos();
        changed();
      },
      stopped,
      base: this.pack.base,
      reread: () => store.reread(),
      evaluate: (base, actions) => this.pack.evaluate(base, actions),
    });
    this.reporter = new Reporter({
      phone: this.phone,
      server: () => server.get(),
      isDrained: () =>
        this.outboxRead &&
        this.overlay.isConnected() &&
        outbox.state.get().entries.every((entry) => entry.status !== 'queued'),
      stopped,
    });
    for (const input of [server, connection, outbox.state]) {
      stopped.addEventListener(
        'abort',
        input.subscribe(() => stopped.aborted || this.follow()),
      );
    }
    stopped.addEventListener('abort', () => {
      for (const url of localMedia.values()) URL.revokeObjectURL(url);
      localMedia.clear();
    });
    onEnvironmentChange(() => void this.resume(), stopped);
    this.restored = this.restore();
  }

  /** Returns what to store with an action that is made now. */
  origin(): Origin {
    this.checkClock();
    const since = Date.parse(this.options.store.state.get().timeline.at(-1)?.at ?? '1970');
    return { contact: this.pack.contact, phone: this.phone, since };
  }

  /** Queues a hint or a skip if the phone can grant it, and resolves with true once the state has its effect. */
  async buy(purchase: Guess): Promise<boolean> {
    const { hunt, player } = this.options.store.state.get();
    if (hunt?.offline !== 'all' || !(await this.overlay.allows(purchase))) return false;
    await this.options.outbox.add(purchase, player, this.origin());
    await this.overlay.update();
    return true;
  }

  private async restore(): Promise<void> {
    const [entries] = await Promise.all([this.options.outbox.reload(), this.pack.restored]);
    this.outboxRead = true;
    this.follow();
    if (entries.some((entry) => entry.provisional)) await this.overlay.update();
  }

  /** Lets the provisional timeline show the photos that are not uploaded yet. */
  private linkPhotos(): void {
    for (const { key, guess } of this.overlay.pending()) {
      const id = localMediaId(key);
      if (guess.photo && !localMedia.has(id)) localMedia.set(id, URL.createObjectURL(guess.photo));
    }
  }

  /** Catches up with the tabs in which the team has played meanwhile. */
  private async resume(): Promise<void> {
    if (!isVisible()) return;
    await this.pack.restore();
    await this.options.outbox.reload();
    this.reporter.check();
  }

  private follow(): void {
    const { store, outbox } = this.options;
    const { hunt, team, clues, timeline } = store.state.get();

    // Values that change with other teams' solves are no reason for a request: every phone would make one.
    const connected = this.overlay.isConnected();
    const causes = [connected, hunt, timeline, clues.length, team?.clock?.state, this.overlay.pending().length > 0];
    const changed = causes.some((cause, i) => cause !== this.causes[i]);
    if (changed && (connected || this.causes.length === 0)) this.pack.refresh();
    this.causes = causes;
    this.reporter.check();

    // What arrived too late can count once the organizers reopen or extend the hunt.
    const stopped = team?.clock?.state === 'finished' || team?.clock?.state === 'over';
    const playing = !!hunt && phaseOf(hunt, serverClock.now()) === 'running' && !stopped;
    if (playing && !this.playing)
      void outbox.retry(({ delayed, problem }) => !!delayed && problem?.code === 'hunt_over');
    this.playing = playing;

    // If the server overrules one step, it rejects the rest of the chain, and the player has to send those guesses
    // again. A hint has been read, though, so the team pays for it as soon as it has the clue's task.
    const unpaid = ({ provisional, problem, guess }: Entry) => {
      const tooEarly = problem?.code === 'clue_locked' || problem?.code === 'not_arrived';
      return !!guess.hint && !!provisional && tooEarly && clues.some(({ id, arrive }) => id === guess.clue && !arrive);
    };
    if (outbox.state.get().entries.some(unpaid)) void outbox.retry(unpaid);
  }
}
