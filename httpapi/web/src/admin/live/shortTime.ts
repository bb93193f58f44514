import { live } from '../../i18n/console';

/** Formats minutes in about three characters, for a cell of the grid. */
export function shortTime(minutes: number): string {
  const { short } = live.grid;
  if (minutes < 100) return short.minutes({ n: minutes });
  if (minutes < 48 * 60) return short.hours({ n: Math.round(minutes / 60) });
  return short.days({ n: Math.round(minutes / 1440) });
}
