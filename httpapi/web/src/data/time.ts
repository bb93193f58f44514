/** The API's durations, and the server's time, estimated from Date headers because a phone's clock may be wrong. */

const unitMs: Record<string, number> = {
  d: 86_400_000,
  h: 3_600_000,
  m: 60_000,
  s: 1000,
  ms: 1,
  µs: 1e-3,
  us: 1e-3,
  ns: 1e-6,
};

/** Converts a Go duration such as "1h2m3.5s", or days such as "90d", to milliseconds. An absent duration is 0. */
export function parseDuration(text = ''): number {
  let ms = 0;
  for (const [, value, unit = ''] of text.matchAll(/([\d.]+)(ms|µs|us|ns|d|h|m|s)/g)) {
    ms += Number(value) * (unitMs[unit] ?? 0);
  }
  return text.startsWith('-') ? -ms : ms;
}

/** The resolution of the Date header, in milliseconds. */
const RESOLUTION = 1000;

/**
 * Each response bounds the offset between the two clocks: its Date was stamped between the request and the response,
 * and rounded down. The bounds of successive responses are intersected. A response outside them means that a clock
 * was set, and replaces them.
 */
export class ServerClock {
  private low = -Infinity;
  private high = Infinity;
  /** Milliseconds to add to the local clock. It can be restored from storage for a start without a connection. */
  offset = 0;

  /** Returns the server's time in milliseconds since the epoch. */
  now(): number {
    return Date.now() + this.offset;
  }

  /** Returns a time that the server's clock has reached. Before the first response it allows for 5 s of error. */
  earliest(): number {
    return Date.now() + Math.max(this.low, this.offset - RESOLUTION * 5);
  }

  /** Records the Date header of a response. The times are local. */
  observe(header: string | null, sent: number, received: number): void {
    const date = Date.parse(header ?? '');
    if (Number.isNaN(date) || received < sent) return;
    const low = date - received;
    const high = date + RESOLUTION - sent;
    const consistent = low <= this.high && high >= this.low;
    this.low = consistent ? Math.max(low, this.low) : low;
    this.high = consistent ? Math.min(high, this.high) : high;
    // Most phones have a better clock than this estimate, so theirs is used unless it is proved wrong.
    this.offset = this.low <= 0 && this.high >= 0 ? 0 : Math.round((this.low + this.high) / 2);
  }

  /** Compensates for a change of the local clock by some milliseconds. */
  compensate(change: number): void {
    this.low -= change;
    this.high -= change;
    this.offset -= change;
  }

  /** Uses a stored offset until a response is observed. */
  restore(offset: number): void {
    if (this.low === -Infinity) this.offset = offset;
  }
}

export const serverClock = new ServerClock();
