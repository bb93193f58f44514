/** The fake clock of a component test. It stands still unless the test, or an action of its user, advances it. */

import { vi } from 'vitest';

/** The time at which every test starts. It is just after the examples in the OpenAPI document were recorded. */
export const START = Date.parse('2026-01-02T03:05:00Z');

export const SECOND = 1000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

/** Returns the time that is some milliseconds after START, as the API writes it. For example, at(-5 * MINUTE). */
export function at(offset: number): string {
  return new Date(START + offset).toISOString();
}

/** A request, its response and the rendering of it take a few turns of the event loop. This allows for long chains. */
const TURNS = 100;

/** Lets everything finish that needs no time: requests, rendering, effects, IndexedDB and lazy imports. */
export async function settle(): Promise<void> {
  // A module that has been loaded may start a request, whose response may need another module.
  for (let round = 0; round < 3; round++) {
    await vi.dynamicImportSettled();
    for (let turn = 0; turn < TURNS; turn++) await new Promise(setImmediate);
  }
}

/** Advances the clock by some milliseconds, and lets the work of each timer finish before the next timer fires. */
export async function advance(ms: number): Promise<void> {
  const end = { reached: false };
  await settle();
  setTimeout(() => (end.reached = true), ms);

  while (!end.reached) {
    vi.advanceTimersToNextTimer();
    for (let turn = 0; turn < TURNS; turn++) await new Promise(setImmediate);
  }
  await settle();
}
