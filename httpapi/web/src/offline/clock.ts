/** Keeps the estimate of the server's time steady while there is no response to correct it. */

import type { ServerClock } from '../data/time';

/** Smaller changes of a clock, in milliseconds, are ignored. */
const TOLERANCE = 2000;
/** A clock that is set by hand is off by up to a minute. */
const MANUAL_ERROR = 60_000;

/** What is kept for the next start. */
export interface ClockReading {
  offset: number;
  now: number;
}

/**
 * Compares the phone's clock with the monotonic one. A step back is compensated. A step forward cannot be told from
 * sleep, during which the monotonic clock may stop, so it is accepted. A step that reverts the last one is treated like it.
 */
export class ClockGuard {
  private skew = Date.now() - performance.now();
  private offset: number;
  private lastStep = 0;

  constructor(
    private readonly clock: ServerClock,
    stored?: ClockReading,
  ) {
    if (stored) clock.restore(Math.max(stored.offset, stored.now - Date.now()));
    this.offset = clock.offset;
  }

  /** Call it regularly, and before a time is recorded. */
  check(): ClockReading {
    const skew = Date.now() - performance.now();
    const step = skew - this.skew;
    const corrected = Math.abs(this.clock.offset - this.offset) > TOLERANCE;
    if (corrected) {
      this.lastStep = 0;
    } else if (Math.abs(step) > TOLERANCE) {
      const reverts = Math.abs(this.lastStep) > MANUAL_ERROR && Math.abs(step + this.lastStep) < MANUAL_ERROR;
      if ((reverts ? this.lastStep : step) < 0) this.clock.compensate(step);
      this.lastStep = reverts ? 0 : step;
    }
    this.skew = skew;
    this.offset = this.clock.offset;
    return { offset: this.offset, now: this.clock.now() };
  }
}
