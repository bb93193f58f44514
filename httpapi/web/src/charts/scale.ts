/** The arithmetic of graphs. */

/** Returns about count evenly spaced round integers whose range includes low and high. */
export function ticks(low: number, high: number, count: number): number[] {
  const rough = Math.max(1, (high - low) / count);
  const magnitude = 10 ** Math.floor(Math.log10(rough));
  const step = magnitude * [1, 2, 5, 10].find((factor) => factor * magnitude >= rough)!;
  const [first, last] = [Math.floor(low / step), Math.ceil(high / step)];
  return Array.from({ length: Math.max(1, last - first) + 1 }, (_, i) => (first + i) * step);
}

const TIME_STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * 60_000);
const DAY = 86_400_000;

/** Returns at most count round local times between two times, in milliseconds. */
export function timeTicks(from: number, to: number, count: number): number[] {
  const least = (to - from + 1) / count;
  const step = TIME_STEPS.find((step) => step >= least) ?? Math.ceil(least / DAY) * DAY;
  const zone = new Date(from).getTimezoneOffset() * 60_000;
  const times = [];
  for (let at = Math.ceil((from - zone) / step) * step + zone; at <= to; at += step) times.push(at);
  return times;
}

/** Moves ascending positions apart until neighbors are gap apart and none exceeds the limit. */
export function spread(positions: number[], gap: number, limit: number): number[] {
  let previous = -Infinity;
  const pushedDown = positions.map((position) => (previous = Math.max(position, previous + gap)));
  return pushedDown.map((position, i) => Math.min(position, limit - (positions.length - 1 - i) * gap));
}

/** Gives each key a number below keys.length or its previous one, so that a team keeps its color when ranks change. */
export function assignSlots(keys: string[], previous: ReadonlyMap<string, number>): Map<string, number> {
  const slots = new Map([...previous].filter(([key]) => keys.includes(key)));
  for (const key of keys.filter((key) => !slots.has(key))) {
    const taken = [...slots.values()];
    slots.set(
      key,
      keys.findIndex((_, slot) => !taken.includes(slot)),
    );
  }
  return slots;
}
