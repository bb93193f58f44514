/** For the properties of an occasion: random edits through the editor's own functions. */

import { newClue, withChanged, withCopy, withMoved, without } from '../admin/editor/changes';
import { idOf, insert, itemsOf, mapItems, newId } from '../admin/editor/items';
import { asList, isObject, type JsonObject, type Value } from '../admin/editor/json';
import { languagesOf, withLanguages, withTranslation } from '../admin/editor/languages';
import { seeded } from '../admin/editor/puzzles/random';
import { stationsOf } from '../admin/editor/stations';

export interface Random {
  pick: <T>(list: T[]) => T;
  /** Returns a text that no earlier call has returned. */
  text: () => string;
}

/** Changes a draft. `clue` is one of its clues, chosen at random. */
export type Edit = (document: JsonObject, clue: JsonObject, random: Random) => JsonObject;

/** Types the task of a clue in one language. */
export function withTask(document: JsonObject, id: string, language: string, text: string): JsonObject {
  const retyped = (prompt: Value) => withTranslation(prompt, languagesOf(document), language, text);
  return withChanged(document, 'clues', id, (clue) => ({ ...clue, prompt: retyped(clue.prompt) }));
}

/** The edits that every occasion has. The draft must be in English. */
export const EDITS = {
  add: (document) => insert(document, 'clues', newClue(document)),
  duplicate: (document, clue) => withCopy(document, 'clues', clue, newId('clue', 8)),
  reword: (document, clue, { text }) => withTask(document, idOf(clue), 'en', text()),
  reorder: (document, clue, { pick }) =>
    withMoved(document, 'clues', idOf(clue), idOf(pick(itemsOf(document, 'clues')))),
  delete: (document, clue) =>
    itemsOf(document, 'clues').length > 1 ? without(document, 'clues', idOf(clue)) : document,
  translate: (document, clue, { text }) => withTask(withLanguages(document, ['en', 'de']), idOf(clue), 'de', text()),
} satisfies Record<string, Edit>;

/** Returns a draft as the server stores it, which gives each station and each answer without a station a code. */
export function saved(document: JsonObject): JsonObject {
  const withCode = (answer: Value, code: string) =>
    isObject(answer) && answer.kind === 'code' && !answer.station
      ? { ...answer, value: answer.value ?? code }
      : answer!;
  const coded = mapItems(document, 'clues', (clue) => ({
    ...clue,
    answers: asList(clue.answers).map((answer, i) => withCode(answer, `CODE-${idOf(clue)}-${i}`)),
  }));
  const stations = stationsOf(document).map((station) => ({ code: `CODE-${idOf(station)}`, ...station }));
  return JSON.parse(JSON.stringify({ ...coded, stations: stations.length > 0 ? stations : undefined }));
}

/** Yields the saved hunt after each of some random edits. `history` has the seed and the edits, for a failure. */
export function* randomEdits(start: JsonObject, edits: Record<string, Edit>, seed: number, count: number) {
  const below = seeded(seed);
  let texts = 0;
  const random: Random = { pick: (list) => list[below(list.length)]!, text: () => `Text ${++texts}` };

  let document = saved(start);
  let history = `seed ${seed}`;
  for (let i = 0; i < count; i++) {
    const [name, edit] = random.pick(Object.entries(edits));
    const clues = itemsOf(document, 'clues');
    const clue = random.pick(clues);

    document = saved(edit(document, clue, random));
    history += `, ${name} ${clues.indexOf(clue) + 1}`;
    yield { document, history };
  }
}
