/** Changes of a prize in a hunt's document. */

import { idOf, itemsOf } from './items';
import { asList, asObject, asText, type Json, type JsonObject, type Value } from './json';

/** The wins from one network address that need no approval, where anyone can register many teams. */
const PER_ADDRESS = 5;

export const hasOpenRegistration = ({ registration }: JsonObject) =>
  registration === 'open' || registration === 'visitors';

/**
 * Returns a prize for the best place that has none yet. Teams on different courses cannot be compared, so there it is a
 * place in a division: the first of each division, then the second of each, and so on.
 */
export function byRank({ clue, count, per_address, ...prize }: JsonObject, document: JsonObject): JsonObject {
  const divisions = hasCourses(document) ? asList(document.divisions).map(asObject).map(idOf) : [undefined];
  const places = divisions.map((division) => ({ rank: firstFreeRank(document, division), division }));
  return { ...prize, ...places.reduce((best, place) => (place.rank < best.rank ? place : best)) };
}

/** Reports whether the divisions differ in their rounds. One that lists none has all. */
function hasCourses(document: JsonObject): boolean {
  const all = itemsOf(document, 'rounds').map(idOf);
  const courses = asList(document.divisions).map((division) => {
    const own = asList(asObject(division).rounds);
    return all.filter((round) => own.length === 0 || own.includes(round)).join();
  });
  return new Set(courses).size > 1;
}

/** Returns the best rank without a prize in a division, or else among all teams. */
function firstFreeRank(document: JsonObject, division = ''): number {
  const taken = asList(document.prizes)
    .map(asObject)
    .filter((prize) => prize.rank && !prize.category && asText(prize.division) === division)
    .map(({ rank }) => rangeOf(rank).map(Number) as [number, number])
    .sort(([a], [b]) => a - b);
  return taken.reduce((free, [first, last]) => (first <= free && free <= last ? last + 1 : free), 1);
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
