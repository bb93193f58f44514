/** The edits that concern play without a signal. */

import type { Schemas } from '../../data/model';
import { idOf, itemsOf, mapItems } from './items';
import { asList, asObject, type JsonObject } from './json';
import { namesStation, stationsOf, withOwnSheet } from './stations';

/** Removes the codes of a clue and its stations. The server restores those that can seal a clue. */
function withGeneratedCodes(document: JsonObject, clue: JsonObject): JsonObject {
  const answers = asList(clue.answers).map((old) =>
    asObject(old).kind === 'code' ? { ...asObject(old), value: undefined } : old,
  );
  const stations = stationsOf(document).map((old) =>
    namesStation(clue, idOf(old)) ? { ...old, code: undefined } : old,
  );
  const changed = mapItems(document, 'clues', (old) => (old.id === clue.id ? { ...old, answers } : old));
  return { ...changed, stations: document.stations && stations, replace_old_codes: true };
}

const remedies = { chosen_code: withGeneratedCodes, check_in: withOwnSheet };

export type Remedy = keyof typeof remedies;

export const hasRemedy = (code: Schemas['OfflineObstacle']['code']): code is Remedy => code in remedies;

/** Removes an obstacle from a clue. */
export function withRemedy(document: JsonObject, id: string, remedy: Remedy): JsonObject {
  const clue = itemsOf(document, 'clues').find((each) => idOf(each) === id);
  return clue ? remedies[remedy](document, clue) : document;
}
