/** Changes of a prize in a hunt's document. */

import { idOf, itemsOf } from './items';
import type { JsonObject } from './json';

export const hasOpenRegistration = ({ registration }: JsonObject) =>
  registration === 'open' || registration === 'visitors';

/** Returns a prize that only staff give. */
export function byStaff({ clue, per_address, ...prize }: JsonObject): JsonObject {
  return prize;
}

/** Returns a prize for the first solvers of the last clue. */
export function byClue(prize: JsonObject, document: JsonObject): JsonObject {
  return { ...prize, clue: itemsOf(document, 'clues').map(idOf).at(-1) ?? '' };
}
