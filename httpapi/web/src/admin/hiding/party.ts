/** What every party has, whether Cairn or the organizer writes its riddles. */

import { editor as editorText } from '../../i18n/console';
import { mapItems } from '../editor/items';
import type { JsonObject } from '../editor/json';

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
