/** What every party has, whether Cairn or the organizer writes its riddles. */

import { editor as editorText } from '../../i18n/console';
import { idOf, mapItems } from '../editor/items';
import { asList, asObject, type JsonObject, type Value } from '../editor/json';
import { cluesAt, removeStation, stationsOf } from '../editor/stations';

export const isParty = (document: JsonObject) => document.occasion === 'party';

const isScan = (answer: Value) => asObject(answer).kind === 'code';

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
    // player app starts the team's clock when it joins, which may be a day later.
    state: 'open',
  };
}

/** Prepares the copy of a clue. It needs a slip and a place of its own, and the hints lead to the original's place. */
export function withoutHidingPlace(clue: JsonObject): JsonObject {
  if (!hasSlip(clue)) return clue;

  const answers = asList(clue.answers).map((old) => (isScan(old) ? { ...asObject(old), station: undefined } : old));
  return { ...clue, answers, hints: undefined, solution: undefined };
}

/** Removes the stations of a party that have lost their last clue in an edit. There, a station is a hiding place. */
export function withoutAbandonedPlaces(before: JsonObject, after: JsonObject): JsonObject {
  if (!isParty(after)) return after;

  const isAbandoned = (id: string) => cluesAt(before, id).length > 0 && cluesAt(after, id).length === 0;
  return stationsOf(after).map(idOf).filter(isAbandoned).reduce(removeStation, after);
}
