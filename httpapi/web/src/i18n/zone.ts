/** Time zones, by their IANA names. An absent zone is the browser's. Times are in milliseconds. */

const DAY = 86_400_000;

/** Creating a formatter is slow, and a pasted list converts thousands of times. */
const offsetFormats = new Map<string | undefined, Intl.DateTimeFormat | undefined>();

function offsetFormat(timeZone?: string): Intl.DateTimeFormat | undefined {
  if (!offsetFormats.has(timeZone)) {
    try {
      offsetFormats.set(timeZone, new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' }));
    } catch {
      return undefined;
    }
  }
  return offsetFormats.get(timeZone);
}

/** Returns the zone if the browser knows it. */
export function knownZone(zone?: string): string | undefined {
  return zone && offsetFormat(zone) ? zone : undefined;
}

export function browserZone(): string {
  return Intl.DateTimeFormat().resolvedOptions().timeZone;
}

/** Returns how far a known zone is ahead of UTC at a time. */
function offsetAt(at: number, zone?: string): number {
  const [, sign, hours = 0, minutes = 0] = /GMT([+−-])(\d+)(?::(\d+))?/.exec(offsetFormat(zone)!.format(at)) ?? [];
  return (sign === '+' ? 1 : -1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
}

/** Returns a short name of a zone, such as "New York", if its clocks differ from the browser's at a time. */
export function foreignZoneName(at: number, zone?: string): string | undefined {
  if (!zone || offsetAt(at, zone) === offsetAt(at)) return undefined;
  // The sign in a name such as Etc/GMT+5 is the opposite of the usual one.
  return zone.startsWith('Etc/') ? zone : zone.split('/').at(-1)!.replaceAll('_', ' ');
}

/** Returns what the clocks of a zone show at a time, such as "2030-05-01T14:00:00". */
export function toLocalTime(at: number, zone?: string): string {
  return new Date(at + offsetAt(at, zone)).toISOString().slice(0, -'.000Z'.length);
}

/**
 * Is the inverse of toLocalTime, or NaN. As in Date, a time that occurs twice is the earlier one, and a time that is
 * skipped moves forward.
 */
export function fromLocalTime(text: string, zone?: string): number {
  const shown = /^\d{4}-/.test(text) ? Date.parse(`${text}Z`) : NaN;
  if (isNaN(shown)) return NaN;
  const candidates = [shown - DAY, shown + DAY].map((at) => shown - offsetAt(at, zone));
  return candidates.find((at) => at + offsetAt(at, zone) === shown) ?? candidates[0]!;
}
