/** The edits that concern play without a signal. */

import type { Schemas } from '../../data/model';
import { parseDuration } from '../../data/time';
import { idOf, itemsOf, mapItems } from './items';
import { asList, asObject, asText, setIn, type JsonObject, type Value } from './json';
import { OUTDOOR_GRACE } from './places';
import { namesStation, stationsOf, withOwnSheet } from './stations';

/**
 * Sets or removes the mode. Turning it on replaces the grace period of a new outdoor hunt with the longer default.
 * The mode `all` trusts players already, so it selects their times; otherwise the first team back would win.
 */
export function withOffline(document: JsonObject, mode: Value): JsonObject {
  const changed = asObject(setIn(document, ['offline'], mode));
  // A new clock would make the finish end a team's play.
  if (!document.clock && (mode !== 'all' || document.finish_clue)) return changed;
  const clock = asObject(document.clock);
  const isShort = !document.offline && parseDuration(asText(clock.grace)) === parseDuration(OUTDOOR_GRACE);
  const grace = mode && isShort ? undefined : clock.grace;
  return { ...changed, clock: { ...clock, grace, offline_times: mode === 'all' ? 'claimed' : undefined } };
}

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
