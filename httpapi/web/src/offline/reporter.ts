/**
 * Reports that this phone has nothing left to send. A phone without a signal cannot say that it is away, so the
 * organizers learn of that from the age of its last report.
 */

import { api, newKey } from '../data/api';
import { isVisible } from '../data/browser';
import type { GameState } from '../data/model';
import { Task } from '../data/task';

/** Milliseconds between two reports during play. The server counts a phone as silent after twice as long. */
const INTERVAL = 60_000;

export interface ReporterOptions {
  phone: string;
  server(): GameState;
  /** Whether the phone is connected and has no queued action. */
  isDrained(): boolean;
  stopped: AbortSignal;
}

export class Reporter {
  private readonly task: Task;
  /** The last report: the state of the team's clock, the phone's time, and whether the server has it. */
  private last = { clock: '', at: 0, received: false };

  constructor(private readonly options: ReporterOptions) {
    this.task = new Task(() => this.report(), options.stopped);
  }

  /** Reports if that is due. Call it after each change of the connection, the outbox or the team's state. */
  check(): void {
    void this.task.run();
  }

  private async report(): Promise<number | undefined> {
    const { phone, server, isDrained } = this.options;
    const { session, hunt, team, player } = server();
    const clock = team?.clock?.state;
    if (session !== 'joined' || !hunt || !team || !clock || hunt.registration === 'visitors') return undefined;
    if (clock === 'waiting' || clock === 'ready' || !isDrained()) return undefined;

    // The start and the end of play are reported at once. After the end, one report that succeeds is enough.
    const over = clock === 'finished' || clock === 'over';
    if (clock === this.last.clock) {
      const wait = this.last.at + INTERVAL - Date.now();
      if (over ? this.last.received : !isVisible()) return undefined;
      if (wait > 0 && wait <= INTERVAL) return wait; // a longer one means that the clock was set back
    }

    // A report that fails waits for the next turn, so that it cannot add to an overload.
    const params = { path: { hunt: hunt.id, team: team.id }, header: { 'Idempotency-Key': newKey() } };
    const received = await api
      .POST('/v1/hunts/{hunt}/teams/{team}/reports', { params, body: { phone, player: player || undefined } })
      .then(
        () => true,
        () => false,
      );
    this.last = { clock, at: Date.now(), received };
    return INTERVAL;
  }
}
