/** Changes of a prize in a hunt's document. */

import { idOf, itemsOf } from './items';
import { asList, asObject, type Json, type JsonObject, type Value } from './json';

/** The wins from one network address that need no approval, where anyone can register many teams. */
const PER_ADDRESS = 5;

export const hasOpenRegistration = ({ registration }: JsonObject) =>
  registration === 'open' || registration === 'visitors';

/** Returns a prize that first place wins. */
export function byRank({ clue, count, per_address, ...prize }: JsonObject): JsonObject {
  return { ...prize, rank: 1 };
}

/** Returns a prize that the first team at the finish, or else at the last clue, wins. */
export function byClue({ rank, division, category, ...prize }: JsonObject, document: JsonObject): JsonObject {
  return {
    ...prize,
    clue: document.finish_clue ?? itemsOf(document, 'clues').map(idOf).at(-1),
    count: asList(prize.codes).length > 0 ? undefined : 1,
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

/** Returns the first and the last place of a prize's rank. */
export function rangeOf(rank: Value): [Value, Value] {
  return Array.isArray(rank) ? [rank[0], rank[1]] : [rank, rank];
}

/** The inverse of rangeOf. An empty field stays in the document, so that the prize remains one by rank. */
export function rankOf(first: Json = '', last: Json = ''): Json {
  return first === last ? first : [first, last];
}
