/**
 * Changes where a clue's slip is hidden. Cairn has written the task and the hints of a clue for one of its own places,
 * which the id of the clue's station names. The id must stay when the slip moves, because the printed code follows
 * from it.
 */

import { toMarkdown } from '../data/typed';
import { HIDING_PREFIX } from '../data/uses';
import { idOf, itemsOf, mapItems } from '../editor/items';
import { asList, asObject, asText, equal, type JsonObject, type Value } from '../editor/json';
import { stationsOf } from '../editor/stations';
import { originalId } from './party';
import { PLACES, type Place } from './places';
import { mapText, spotOf, stationOf } from './slips';
import { TEXTS, textsLeadingTo } from './trail';

const inAllLanguages = (place: Place) => Object.values(TEXTS).map((texts) => texts[place]);

/** Returns the place for which Cairn made a station. */
const firstPlaceOf = (station?: JsonObject) =>
  PLACES.find((place) => HIDING_PREFIX + place === originalId(station?.id));

/** Returns that place if the station's title still names it, as "In Dad's red shoe" names the shoe. */
export function currentPlaceOf(station?: JsonObject): Place | undefined {
  const place = firstPlaceOf(station);
  const title = asText(station?.title).toLowerCase();
  const names = place ? inAllLanguages(place).flatMap(({ name, spot }) => [name, spot]) : [];
  return names.some((name) => title.includes(name.toLowerCase())) ? place : undefined;
}

/** Reports whether a text is Cairn's task or hint for a place, or shows one of their pictures. */
function leadsTo(place: Place, text: Value): boolean {
  const { texts, files } = textsLeadingTo(place);
  return texts.has(asText(text)) || files.some((file) => asText(text).includes(file));
}

/** Cairn writes the name of a place as the solution. It stays until the organizer edits or confirms the place. */
function hasFirstSolution(clue: JsonObject, place?: Place): boolean {
  return !!place && inAllLanguages(place).some(({ name }) => name === asText(clue.solution));
}

/** Reports whether the organizer has replaced Cairn's task, and has not said since where the new task leads. */
export function needsConfirmation(document: JsonObject, clue: JsonObject): boolean {
  const station = stationOf(document, clue);
  const place = firstPlaceOf(station);
  const hasFirstSpot = !!place && inAllLanguages(place).some(({ spot }) => spot === asText(station!.title));
  return hasFirstSpot && hasFirstSolution(clue, place) && !leadsTo(place, clue.prompt);
}

/** The field of a clue's `meta` that says that Cairn's texts fit the place which the organizer has typed. */
const TEXTS_FIT = 'texts_fit_place';

/** Returns the place that a clue's slip has left, and the fields whose texts Cairn wrote for that place. */
export function leftBehind(document: JsonObject, clue: JsonObject): { place?: Place; fields: string[] } {
  const station = stationOf(document, clue);
  const hasMoved = !!asText(spotOf(clue, station)).trim() && !currentPlaceOf(station);
  const place = firstPlaceOf(station);
  if (!place || !hasMoved || asObject(clue.meta)[TEXTS_FIT]) return { fields: [] };

  const hints = asList(clue.hints).flatMap((hint, i) =>
    leadsTo(place, asObject(hint).text) ? `hints[${i}].text` : [],
  );
  return { place, fields: leadsTo(place, clue.prompt) ? ['prompt', ...hints] : hints };
}

/** Records whether Cairn's texts fit a clue's place. For example, the riddle about a shoe fits "In Dad's sneaker". */
export function withTextsFitting(clue: JsonObject, fit: boolean): JsonObject {
  return fit || clue.meta ? { ...clue, meta: { ...asObject(clue.meta), [TEXTS_FIT]: fit || undefined } } : clue;
}

/** Changes the plain text of a clue's hiding place. The solution follows, unless the organizer has written another. */
export function withHidingPlace(document: JsonObject, id: string, change: (spot: Value) => Value): JsonObject {
  const clue = itemsOf(document, 'clues').find((each) => idOf(each) === id) ?? {};
  const station = stationOf(document, clue);
  const before = spotOf(clue, station);
  const spot = change(before);

  const follows = !clue.solution || equal(spotOf(clue), before) || hasFirstSolution(clue, firstPlaceOf(station));
  const solution = follows ? mapText(spot, toMarkdown) : clue.solution;
  const moved = { ...withTextsFitting(clue, false), solution };
  const changed = mapItems(document, 'clues', (each) => (each === clue ? moved : each));
  if (!station) return changed;

  return { ...changed, stations: stationsOf(document).map((old) => (old === station ? { ...old, title: spot } : old)) };
}
