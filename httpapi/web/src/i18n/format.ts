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
  const padded = new Intl.NumberFormat(locale, { minimumIntegerDigits: 2 });
  const time = new Intl.DateTimeFormat(locale, { timeStyle: 'short' });
  const dateTime = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' });
  const list = new Intl.ListFormat(locale);
  const units = new Map<string, Intl.NumberFormat>();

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

  return {
    number: (n: number) => number.format(n).replace('-', '−'),
    signed: (n: number) => signed.format(n).replace('-', '−'),
    list: (items: string[]) => list.format(items),
    duration,
    signedDuration: (ms: number) => (ms < 0 ? '−' : '+') + duration(ms),

    /** A running clock, such as "1:02:03" or "2:03". It rounds up, so "0:00" means that time is over. */
    clock(ms: number): string {
      const { day, hour, minute, second } = split(Math.ceil(Math.max(0, ms) / 1000));
      if (day > 0) return duration(ms);
      const head = hour > 0 ? `${number.format(hour)}:${padded.format(minute)}` : number.format(minute);
      return `${head}:${padded.format(second)}`;
    },

    /** The time of day, with the date unless it is today's. */
    time(at: string | number, now = Date.now()): string {
      const date = new Date(at);
      return (date.toDateString() === new Date(now).toDateString() ? time : dateTime).format(date);
    },

    distance(meters: number): string {
      if (meters < 995) return withUnit(meters < 100 ? Math.round(meters) : Math.round(meters / 10) * 10, 'meter');
      return withUnit(meters < 100_000 ? meters / 1000 : Math.round(meters / 1000), 'kilometer');
    },
  };
}
