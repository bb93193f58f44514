/** What every party has, whether Cairn or the organizer writes its riddles. */

import { editor as editorText } from '../../i18n/console';
import { idOf, mapItems, newId } from '../editor/items';
import { asList, asObject, asText, type Json, type JsonObject, type Value } from '../editor/json';
import { cluesToReview } from '../editor/review';
import { cluesAt, removeStation, stationsOf } from '../editor/stations';

export const isParty = (document: JsonObject) => document.occasion === 'party';

export const isScan = (answer: Value) => asObject(answer).kind === 'code';

/** Reports whether a clue is solved by finding a slip, and not by a typed answer, for example. */
export const hasSlip = (clue: JsonObject) => asList(clue.answers).some(isScan);

/** Returns a clue without points, for the screen that a child can use. */
export const asPartyClue = (clue: JsonObject): JsonObject => ({
  ...clue,
  points: undefined,
  meta: { screen: 'simple' },
});

export function asParty(document: JsonObject): JsonObject {
  return {
    ending: `**${editorText.hiding.ending}**`,
    ...mapItems(document, 'clues', asPartyClue),
    occasion: 'party',

    // Only the start slip admits a phone, so the hunt can be open, and a parent need not return to the computer. The
    // player app starts the team's clock when it joins, which may be a day later. A marked clue keeps it a draft.
    state: cluesToReview(document).length > 0 ? 'draft' : 'open',
  };
}

const COPY = /-copy-\w+$/;

/** Returns the id of the station from which a station was copied, or else its own id. */
export const originalId = (station: Value) => asText(station).replace(COPY, '');

/**
 * Gives the copy of a clue a slip of its own, without a place, and without the hints that lead to the original's place.
 * The id of its new station still says where the copied task leads.
 */
export function withOwnSlip(document: JsonObject, id: string): JsonObject {
  const stations = stationsOf(document);
  function separate(answer: Json): Json {
    const { station } = asObject(answer);
    if (!station) return answer;

    const own = newId(`${originalId(station)}-copy`);
    stations.push({ id: own });
    return { ...asObject(answer), station: own };
  }

  const changed = mapItems(document, 'clues', (clue) =>
    idOf(clue) === id && hasSlip(clue)
      ? { ...clue, answers: asList(clue.answers).map(separate), hints: undefined, solution: undefined }
      : clue,
  );
  return stations.length > 0 ? { ...changed, stations } : changed;
}

/** Removes the stations of a party that have lost their last clue in an edit. There, a station is a hiding place. */
export function withoutAbandonedPlaces(before: JsonObject, after: JsonObject): JsonObject {
  if (!isParty(after)) return after;

  const isAbandoned = (id: string) => cluesAt(before, id).length > 0 && cluesAt(after, id).length === 0;
  return stationsOf(after).map(idOf).filter(isAbandoned).reduce(removeStation, after);
}
