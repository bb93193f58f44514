/** Changes of a prize in a hunt's document. */

import { idOf, itemsOf } from './items';
import { asList, asObject, type JsonObject, type Value } from './json';

/** The wins from one network address that need no approval, where anyone can register many teams. */
const PER_ADDRESS = 5;

export const hasOpenRegistration = ({ registration }: JsonObject) =>
  registration === 'open' || registration === 'visitors';

/** Returns a prize that only staff give. */
export function byStaff({ clue, per_address, ...prize }: JsonObject): JsonObject {
  return prize;
}

/** Returns a prize for the first solvers of the last clue. */
export function byClue(prize: JsonObject, document: JsonObject): JsonObject {
  return {
    ...prize,
    clue: itemsOf(document, 'clues').map(idOf).at(-1) ?? '',
    per_address: hasOpenRegistration(document) ? PER_ADDRESS : undefined,
  };
}

/** Returns a document whose registration was changed, with a limit on each prize of a clue if that has opened it. */
export function withRegistration(document: JsonObject, registration: Value): JsonObject {
  const changed: JsonObject = { ...document, registration };
  if (!document.prizes || hasOpenRegistration(document) || !hasOpenRegistration(changed)) return changed;
  const limit = (prize: JsonObject) =>
    prize.clue ? { ...prize, per_address: prize.per_address ?? PER_ADDRESS } : prize;
  return { ...changed, prizes: asList(document.prizes).map(asObject).map(limit) };
}
