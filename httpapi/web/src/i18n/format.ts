import { foreignZoneName, knownZone } from './zone';

/** As the current time of `time` and `exactTime`, it makes them show the date. */
export const WITH_DATE = 0;

function split(seconds: number) {
  return {
    day: Math.floor(seconds / 86_400),
    hour: Math.floor(seconds / 3600) % 24,
    minute: Math.floor(seconds / 60) % 60,
    second: seconds % 60,
  };
}

/** Returns the formatters of a locale. Durations are in milliseconds. */
export function formats(locale: string) {
  const number = new Intl.NumberFormat(locale);
  const signed = new Intl.NumberFormat(locale, { signDisplay: 'exceptZero' });
  const percent = new Intl.NumberFormat(locale, { style: 'percent' });
  const padded = new Intl.NumberFormat(locale, { minimumIntegerDigits: 2 });
  const units = new Map<string, Intl.NumberFormat>();
  const dates = new Map<string, Intl.DateTimeFormat>();
  let currentZone: string | undefined;

  function date(at: number, options: Intl.DateTimeFormatOptions): string {
    const key = JSON.stringify(options);
    const f = dates.get(key) ?? new Intl.DateTimeFormat(locale, options);
    dates.set(key, f);
    return f.format(at);
  }

  /** Returns a formatter of the time of day. It adds the date unless that is the same as at `now`. */
  function times(timeStyle: 'short' | 'medium', namesZone = true) {
    return (time: string | number, now = Date.now(), zone = currentZone): string => {
      const at = new Date(time).getTime();
      const timeZone = knownZone(zone);
      const dateStyle = date(at, { timeZone }) === date(now, { timeZone }) ? undefined : 'medium';
      const name = namesZone && foreignZoneName(at, timeZone);
      return date(at, { timeZone, dateStyle, timeStyle }) + (name ? ` (${name})` : '');
    };
  }

  function withUnit(value: number, unit: string): string {
    const f = units.get(unit) ?? new Intl.NumberFormat(locale, { style: 'unit', unit, maximumFractionDigits: 1 });
    units.set(unit, f);
    return f.format(value).replaceAll(' ', '\u00a0');
  }

  /** The two largest units, such as "1 hr 30 min". The sign is dropped. */
  function duration(ms: number): string {
    const parts = Object.entries(split(Math.round(Math.abs(ms) / 1000)));
    const first = parts.findIndex(([, n]) => n > 0);
    if (first < 0) return withUnit(0, 'second');
    const shown = parts.slice(first, first + 2).filter(([, n]) => n > 0);
    return shown.map(([unit, n]) => withUnit(n, unit)).join(' ');
  }

  function digits(seconds: number): string {
    const { day, hour, minute, second } = split(seconds);
    const hours = 24 * day + hour;
    const head = hours > 0 ? `${number.format(hours)}:${padded.format(minute)}` : number.format(minute);
    return `${head}:${padded.format(second)}`;
  }

  return {
    number: (n: number) => number.format(n).replace('-', '−'),
    percent: (fraction: number) => percent.format(fraction),
    signed: (n: number) => signed.format(n).replace('-', '−'),
    list: (items: string[], type?: Intl.ListFormatType) => new Intl.ListFormat(locale, { type }).format(items),
    duration,
    /** Like duration, but whole days are written out. German "90 Tage" does not fit after a preposition. */
    period(ms: number): string {
      const days = ms / 86_400_000;
      if (days < 1 || !Number.isInteger(days)) return duration(ms);
      const written = new Intl.NumberFormat(locale, { style: 'unit', unit: 'day', unitDisplay: 'long' });
      return written.format(days).replaceAll(' ', '\u00a0');
    },
    signedDuration: (ms: number) => (ms < 0 ? '−' : '+') + duration(ms),

    /** A running clock, such as "1:02:03" or "2:03". It rounds up, so "0:00" means that time is over. */
    clock(ms: number): string {
      const seconds = Math.ceil(Math.max(0, ms) / 1000);
      return split(seconds).day > 0 ? duration(ms) : digits(seconds);
    },

    /** A time in the results, such as "25:02:03" or "2:03". Like the exports, it drops a fraction of a second. */
    elapsed: (ms: number) => (ms <= -1000 ? '−' : '') + digits(Math.floor(Math.abs(ms) / 1000)),

    /** The time of day, with the date unless it is today's, and with the zone if that differs from the browser's. */
    time: times('short'),
    /** Like time, for a sentence in which another time names the zone. */
    timeWithoutZone: times('short', false),
    /** Like time, with seconds. */
    exactTime: times('medium'),
    /** Sets the IANA zone of all times. If it is absent or unknown, they are in the browser's. */
    setZone(zone?: string): void {
      currentZone = knownZone(zone);
    },
    zone: () => currentZone,

    distance(meters: number): string {
      if (meters < 995) return withUnit(meters < 100 ? Math.round(meters) : Math.round(meters / 10) * 10, 'meter');
      return withUnit(meters < 100_000 ? meters / 1000 : Math.round(meters / 1000), 'kilometer');
    },
  };
}
