/** The longest wait between retries, in milliseconds. */
export const MAX_BACKOFF = 15_000;

/** Returns the wait after a number of consecutive failures. Jitter spreads the clients of a node that failed. */
export function backoff(failures: number, retryAfter = 0): number {
  const limit = Math.min(MAX_BACKOFF, 500 * 2 ** failures);
  return retryAfter + limit * (0.5 + Math.random() / 2);
}

/** setTimeout fires at once for delays of 2^31 ms and more. Work that runs early schedules itself again. */
const MAX_DELAY = 86_400_000;

/** Asynchronous work that never overlaps itself. Requests during a run are combined into one further run. */
export class Task {
  private current: Promise<void> = Promise.resolve();
  private next?: Promise<void>;
  private timer?: ReturnType<typeof setTimeout>;

  /** The work must not reject. It may return the milliseconds after which to run again. */
  constructor(
    private readonly work: () => Promise<number | void>,
    private readonly stopped: AbortSignal,
  ) {}

  /** Resolves at the end of a run that began after the call. */
  run(): Promise<void> {
    this.next ??= this.current = this.current.then(async () => {
      this.next = undefined;
      clearTimeout(this.timer);
      if (this.stopped.aborted) return;
      const delay = await this.work();
      if (delay !== undefined) this.timer = setTimeout(() => void this.run(), Math.min(delay, MAX_DELAY));
    });
    return this.next;
  }
}
