/** What the editor's buttons and menus do to the clues and rounds of a draft. */

import { editor as editorText } from '../../i18n/console';
import { asPartyClue, isParty, withoutAbandonedPlaces, withOwnSlip } from '../hiding/party';
import * as items from './items';
import { asObject, asText, isObject, setIn, type JsonObject, type Value } from './json';
import { withoutSettledReview } from './review';
import { hasOwnSheet, withArrival, withOwnSheet } from './stations';

/** Returns an empty clue for a hunt's occasion. */
export function newClue(document: JsonObject, round?: string): JsonObject {
  const points = document.occasion === 'lesson' ? 1 : items.DEFAULT_POINTS;
  const clue = { id: items.newId('clue'), round, points, answers: [''] };
  return isParty(document) ? asPartyClue({ ...clue, answers: [{ kind: 'code' }] }) : clue;
}

/** Changes an item as a field of its form does. The item may have been deleted during an upload. */
export function withChanged(
  document: JsonObject,
  list: items.List,
  id: string,
  change: (item: JsonObject) => JsonObject,
): JsonObject {
  const index = items.indexOf(document, list, id);
  if (index < 0) return document;

  const before = items.itemsOf(document, list)[index]!;
  const changed = setIn(document, [list, index], withoutSettledReview(document, before, change(before)));
  return withoutAbandonedPlaces(document, asObject(changed));
}

/** Adds a copy behind an item. `original` is the item as it is written, without the values of its defaults. */
export function withCopy(document: JsonObject, list: items.List, original: JsonObject, id: string): JsonObject {
  const asCopy = (title: Value) => editorText.outline.copy({ title: asText(title) });
  const named = isObject(original.title)
    ? Object.fromEntries(Object.entries(original.title).map(([language, title]) => [language, asCopy(title)]))
    : asCopy(items.titleOf(original, document));

  // The name of a clue without a title comes from its task. As a title, it would be shown where the task must not be.
  const untitled = list === 'clues' && !original.title;
  const copy = items.copyOf(original, id, untitled ? undefined : named);

  const added = items.insert(document, list, copy, items.idOf(original));
  const withSheet = hasOwnSheet(document, original) ? withOwnSheet(added, copy) : added;
  return isParty(document) ? withOwnSlip(withSheet, id) : withSheet;
}

/** Moves an item to the place of another. */
export function withMoved(document: JsonObject, list: items.List, id: string, target: string): JsonObject {
  return items.renumber(document, items.move(document, list, id, target), editorText.outline.newClue);
}

/** Deletes an item, with the stations that only it needed. With `revoke`, teams lose the points of the clue. */
export function without(document: JsonObject, list: items.List, id: string, revoke = false): JsonObject {
  const arrives = items.itemsOf(document, list).some((item) => item.id === id && item.arrive);
  const tidied = arrives ? withArrival(document, id) : document;
  const rest = revoke ? items.revoke(tidied, id) : items.remove(tidied, list, id);
  return items.renumber(document, withoutAbandonedPlaces(document, rest), editorText.outline.newClue);
}
