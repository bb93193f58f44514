/** Times of day in the time zone of a draft. Without a zone, they are in the browser's. */

import { format } from '../../i18n';

/** Returns the name if this browser knows the zone. */
export function knownZone(name: string): string | undefined {
  try {
    new Intl.DateTimeFormat('en', { timeZone: name });
    return name;
  } catch {
    return undefined;
  }
}

export function browserZone(): string | undefined {
  return knownZone(new Intl.DateTimeFormat().resolvedOptions().timeZone);
}

/** Returns an instant, in milliseconds, as the value of a datetime-local input. */
export function wallTime(instant: number, timeZone?: string): string {
  const two = '2-digit';
  const fields = { year: 'numeric', month: two, day: two, hour: two, minute: two, hourCycle: 'h23' } as const;
  const parts = new Intl.DateTimeFormat('en', { ...fields, timeZone }).formatToParts(instant);
  const { year = '', month, day, hour, minute } = Object.fromEntries(parts.map(({ type, value }) => [type, value]));
  return `${year.padStart(4, '0')}-${month}-${day}T${hour}:${minute}`;
}

/** The inverse of wallTime. It returns NaN for any other text. */
export function instantOf(wall: string, timeZone?: string): number {
  const asUtc = Date.parse(`${wall}Z`);
  const corrected = (guess: number) =>
    isNaN(guess) ? NaN : guess + asUtc - Date.parse(`${wallTime(guess, timeZone)}Z`);
  // The first guess may be on the other side of a change of the zone's offset.
  return corrected(corrected(asUtc));
}

/** Returns an RFC 3339 time for a summary, or "" if it is not one. A zone other than the browser's is named. */
export function timeIn(text: string, timeZone?: string): string {
  if (isNaN(Date.parse(text))) return '';
  if (!timeZone || timeZone === browserZone()) return format.time(text);
  const options = {
    month: 'short',
    day: 'numeric',
    hour: 'numeric',
    minute: '2-digit',
    timeZoneName: 'short',
  } as const;
  return new Date(text).toLocaleString(undefined, { ...options, timeZone });
}
