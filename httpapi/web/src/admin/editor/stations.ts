/** The stations that clues share, and the answers that name them. */

import { idOf, itemsOf, mapItems, newId } from './items';
import { asList, asObject, asText, isObject, type JsonObject } from './json';
import { mapPoints, movePoint, pointOf, type Point } from './places';

export const stationsOf = (document: JsonObject) => asList(document.stations).map(asObject);

/** Returns the values of a clue that may name a station. */
const referencesOf = (clue: JsonObject) => [clue.arrive, ...asList(clue.answers)];

export function namesStation(clue: JsonObject, id: string): boolean {
  return referencesOf(clue).some((value) => asObject(value).station === id);
}

export function cluesAt(document: JsonObject, id: string): JsonObject[] {
  return itemsOf(document, 'clues').filter((clue) => namesStation(clue, id));
}

/** Returns the first station of a clue that has coordinates. A location without any takes them. */
export function placedStation(document: JsonObject, clue: JsonObject): JsonObject | undefined {
  return referencesOf(clue)
    .flatMap((answer) => stationsOf(document).filter((station) => idOf(station) === asObject(answer).station))
    .find(pointOf);
}

/** Replaces a station, or removes it, and changes the clues that name it. */
function change(
  document: JsonObject,
  id: string,
  fields: JsonObject | undefined,
  changeClue: (clue: JsonObject) => JsonObject,
): JsonObject {
  const stations = stationsOf(document).flatMap((old) =>
    idOf(old) !== id ? [old] : fields ? [{ ...old, ...fields }] : [],
  );
  const changed = mapItems(document, 'clues', (clue) => (namesStation(clue, id) ? changeClue(clue) : clue));
  return { ...changed, stations: stations.length > 0 ? stations : undefined };
}

function redirect(clue: JsonObject, from: string, to: string | undefined): JsonObject {
  const answers = asList(clue.answers).map((old) =>
    isObject(old) && old.station === from ? { ...old, station: to } : old,
  );
  return { ...clue, answers, ...(asObject(clue.arrive).station === from && { arrive: to && { station: to } }) };
}

/** Whether a clue's location has no coordinates but those of the station. */
function isLocatedAt(document: JsonObject, clue: JsonObject, id: string): boolean {
  return isObject(clue.location) && !pointOf(clue.location) && placedStation(document, clue)?.id === id;
}

export function renameStation(document: JsonObject, from: string, to: string): JsonObject {
  return change(document, from, { id: to }, (clue) => redirect(clue, from, to));
}

/** Removes a station. Its clues keep their place, and each gets a code of its own when the hunt is saved. */
export function removeStation(document: JsonObject, id: string): JsonObject {
  return change(document, id, undefined, (clue) => {
    const point = isLocatedAt(document, clue, id) && pointOf(placedStation(document, clue));
    return { ...redirect(clue, id, undefined), ...(point && { location: { ...asObject(clue.location), ...point } }) };
  });
}

/** Whether teams arrive at a clue by a station that no other clue names. */
export function hasOwnSheet(document: JsonObject, clue: JsonObject): boolean {
  return cluesAt(document, asText(asObject(clue.arrive).station)).length === 1;
}

/** Sets how teams arrive at a clue. A station that only its earlier arrival used is removed. */
export function withArrival(document: JsonObject, id: string, arrive?: JsonObject): JsonObject {
  const earlier = asText(asObject(itemsOf(document, 'clues').find((clue) => idOf(clue) === id)?.arrive).station);
  const unused = cluesAt(document, earlier).length === 1 && arrive?.station !== earlier;
  const tidied = unused ? removeStation(document, earlier) : document;
  return mapItems(tidied, 'clues', (clue) => (idOf(clue) === id ? { ...clue, arrive } : clue));
}

/** Gives a clue a new station, whose sheet teams must scan to get the task. */
export function withOwnSheet(document: JsonObject, clue: JsonObject): JsonObject {
  // A generated code follows from the id, so a printed sheet still works after the choice was turned off and on.
  const id = stationsOf(document).some((station) => station.id === clue.id) ? newId('station') : idOf(clue);
  const changed = withArrival(document, idOf(clue), { station: id });
  return { ...changed, stations: [...stationsOf(changed), { id, title: clue.title }] };
}

/** The server chooses a new center for a search area that has moved. */
function withoutCenter(clue: JsonObject): JsonObject {
  return isObject(clue.location) ? { ...clue, location: { ...clue.location, center: undefined } } : clue;
}

/** Moves a station with the pins and check-ins of its clues. */
export function moveStation(document: JsonObject, id: string, to: Point): JsonObject {
  const from = pointOf(stationsOf(document).find((station) => idOf(station) === id));
  return change(document, id, { ...to }, (clue) => {
    const moved = from ? movePoint(clue, from, to) : clue;
    return isLocatedAt(document, clue, id) ? withoutCenter(moved) : moved;
  });
}

/** Maps the points of all clues and stations. */
export function moveAllPlaces(document: JsonObject, shift: (point: Point) => Point): JsonObject {
  const movedStation = (station: JsonObject) => ({ ...station, ...(pointOf(station) && shift(pointOf(station)!)) });
  const moved = mapItems(document, 'clues', (clue) => withoutCenter(mapPoints(clue, shift)));
  return { ...moved, stations: document.stations && stationsOf(document).map(movedStation) };
}
