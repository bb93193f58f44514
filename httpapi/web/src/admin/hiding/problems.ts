/** What keeps a party's slips from leading through its clues. The server does not know about slips. */

import { editor as editorText } from '../../i18n/console';
import type { Problem } from '../editor/forms/problems';
import { itemsOf } from '../editor/items';
import { asText, type JsonObject } from '../editor/json';
import { leftBehind, needsConfirmation } from './hidingPlace';
import { hasSlip } from './party';
import { spotOf, stationOf } from './slips';
import { texts } from './trail';

const words = editorText.hiding.problems;

/** Returns the warnings of a draft or a saved hunt. Those about a hiding place have the path of the solution. */
export function hidingProblems(document: JsonObject): Problem[] {
  const clues = itemsOf(document, 'clues').map((clue) => {
    const station = stationOf(document, clue);
    const spot = hasSlip(clue) ? asText(spotOf(clue, station)).trim().toLowerCase() : '';
    return { clue, spot, task: asText(clue.prompt || clue.title) };
  });

  return clues.flatMap(({ clue, spot, task }, i) => {
    if (!hasSlip(clue)) return [];
    const problems: Problem[] = [];
    const warn = (field: string, detail: string, blank = false) =>
      problems.push({ path: `clues[${i}].${field}`, detail, tone: 'warn', blank });

    const sameTask = clues.findIndex((other) => other.task === task);
    if (!task) warn('prompt', words.noTask, true);
    else if (sameTask < i) warn('prompt', words.sameTask({ n: sameTask + 1 }));

    const sameSpot = clues.findIndex((other) => other.spot === spot);
    if (!spot) warn('solution', words.noPlace, true);
    else if (sameSpot < i) warn('solution', words.samePlace({ n: sameSpot + 1 }));
    else if (needsConfirmation(document, clue)) warn('solution', words.newTask);

    // The slip has moved, but what Cairn wrote for its first place may still be there.
    const { place, fields } = leftBehind(document, clue);
    for (const field of fields) warn(field, words.oldPlace({ place: texts[place!].name }));
    return problems;
  });
}
