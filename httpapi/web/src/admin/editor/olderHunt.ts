/**
 * A hunt with the first defaults gets no help from them: a new choice could be solved by pressing each option. So what
 * a draft adds to such a hunt gets the values that a new hunt would give it, and a save writes them out.
 */

import type { Schemas } from '../../data/model';
import { FIRST_DEFAULTS, versionOf } from '../data/inForce';
import { idOf, itemsOf } from './items';
import { asList, asObject, type JsonObject } from './json';
import { hasOpenRegistration } from './prizes';

const choicesOf = (hunt: JsonObject) => itemsOf(hunt, 'clues').filter((clue) => clue.choices);
const openPrizesOf = (hunt: JsonObject) =>
  asList(hunt.prizes)
    .map(asObject)
    .filter((prize) => prize.clue && hasOpenRegistration(hunt));

/** Returns the ids of the new choices and the new prizes that anyone can win, and whether offline play is new. */
function additionsOf(base: JsonObject, draft: JsonObject) {
  function added(find: (hunt: JsonObject) => JsonObject[]) {
    const known = new Set(find(base).map(idOf));
    return new Set(find(draft).flatMap((item) => (known.has(idOf(item)) ? [] : idOf(item))));
  }
  return {
    clues: added(choicesOf),
    prizes: added(openPrizesOf),
    isOffline: !!draft.offline && draft.offline !== base.offline,
  };
}

export function addsToOlderHunt(base: JsonObject, draft: JsonObject): boolean {
  if (versionOf(base) !== FIRST_DEFAULTS || versionOf(draft) !== FIRST_DEFAULTS) return false;
  const { clues, prizes, isOffline } = additionsOf(base, draft);
  return clues.size + prizes.size > 0 || isOffline;
}

interface Server {
  validate(document: JsonObject): Promise<Schemas['Validation']>;
}

/** Returns those values, in the form of a hunt's defaults. */
export async function readAddedValues(server: Server, base: JsonObject, draft: JsonObject): Promise<JsonObject> {
  const { clues, prizes, isOffline } = additionsOf(base, draft);

  // Without an id, it is a new hunt. An occasion would set the attempts for the whole hunt instead of for the clue.
  const asNew = await server.validate({ ...draft, id: undefined, defaults: undefined, occasion: undefined });
  const latest = asObject(asNew.defaults as JsonObject);
  const only = (ids: Set<string>, list: string) => asList(latest[list]).filter((item) => ids.has(idOf(asObject(item))));
  return {
    defaults: latest.defaults && FIRST_DEFAULTS,
    clues: only(clues, 'clues'),
    prizes: only(prizes, 'prizes'),
    clock: { offline_times: isOffline ? asObject(latest.clock).offline_times : undefined },
  };
}
