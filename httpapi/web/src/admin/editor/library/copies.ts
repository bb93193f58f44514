/** Copies clues from one hunt to another, without what has a meaning only in the first. */

import { idOf, itemsOf, newId, titleOf } from '../items';
import { asList, asObject, asText, isObject, type Json, type JsonObject, type Value } from '../json';
import { languagesOf, withLanguages } from '../languages';
import { pointOf } from '../places';
import { stationsOf } from '../stations';

export interface Copies {
  clues: JsonObject[];
  /** The stations that the clues name. */
  stations: JsonObject[];
}

const GENERATED_CODE = /^[0-9A-Z]{5}-[0-9A-Z]{5}$/;

/** Players of the earlier hunt know its generated codes. A chosen code, such as a padlock's, is part of a task. */
const unlessGenerated = (code: Value) => (GENERATED_CODE.test(asText(code)) ? undefined : code);

/** Returns copies of the clues with some ids, in the order of the source and in the languages of the target. */
export function copyClues(source: JsonObject, ids: string[], target: JsonObject): Copies {
  const translated = withLanguages(source, languagesOf(target));

  // With its old id, a copy could inherit the solves or the prize of a clue that the target has, or once had.
  const clueIds = new Map(ids.map((id) => [id, newId('clue', 8)]));
  const stationIds = new Map<Value, string>();
  function withNewStation(value: JsonObject): JsonObject {
    if (value.station && !stationIds.has(value.station)) stationIds.set(value.station, newId('station', 8));
    return value.station ? { ...value, station: stationIds.get(value.station) } : value;
  }

  function copyAnswer(answer: Json): Json {
    if (!isObject(answer)) return answer;
    const { part_id: _, ...fields } = withNewStation(answer);
    return fields.kind === 'code' ? { ...fields, value: unlessGenerated(fields.value) } : fields;
  }

  /** A flag that had to be exact by its hunt's setting must stay exact. */
  function keepStrictness(answer: Json): Json {
    const { normalize = 'loose' } = source;
    if (normalize === (target.normalize ?? 'loose')) return answer;
    const fields = isObject(answer) && ('value' in answer || 'kind' in answer) ? answer : { value: answer };
    return (asObject(fields).kind ?? 'text') === 'text' ? { normalize, ...fields } : answer;
  }

  function copy(clue: JsonObject): JsonObject {
    const { round, secret, closes_at, key_cost, gives_keys, teaser, ...kept } = clue;
    return {
      ...kept,
      ...(clue.choices ? choiceFields(clue, source) : {}),
      id: clueIds.get(idOf(clue)),
      title: clue.title ?? (titleOf(clue, translated) === clue.id ? clue.id : undefined), // such as the control "31"
      meta: asObject(clue.meta).screen ? undefined : clue.meta, // the children's screen affects the whole hunt
      answers: asList(clue.answers).map(copyAnswer).map(keepStrictness),
      nudges: clue.nudges && asList(clue.nudges).map(copyAnswer),
      arrive: clue.arrive && withNewStation(asObject(clue.arrive)),
      hints: clue.hints && asList(clue.hints).map((hint) => ({ ...asObject(hint), at: undefined })),
      unlock: target.order === 'fixed' ? undefined : copyCondition(clue.unlock, clueIds),
      location: asObject(source.map).image === asObject(target.map).image ? clue.location : offPlan(clue.location),
    };
  }

  const clues = itemsOf(translated, 'clues')
    .filter((clue) => clueIds.has(idOf(clue)))
    .map(copy);
  const stations = stationsOf(translated)
    .filter(({ id }) => stationIds.has(id))
    .map(({ id, title = id, code, ...place }) => ({
      ...place,
      id: stationIds.get(id),
      title,
      code: unlessGenerated(code),
    }));
  return { clues, stations };
}

/** A quiz relies on its hunt's settings: its right option may always be first, and may be found by trying all. */
function choiceFields(clue: JsonObject, source: JsonObject): JsonObject {
  return {
    choices: asList(clue.choices).map((choice) => ({ ...asObject(choice), alias: undefined })),
    shuffle: clue.shuffle ?? source.shuffle,
    attempts: (source.attempts || clue.attempts) && { ...asObject(source.attempts), ...asObject(clue.attempts) },
  };
}

/** Returns a location without its point on the source's drawn plan. */
function offPlan(location: Value): Value {
  const { x, y: _, ...rest } = asObject(location);
  return x === undefined ? location : pointOf(rest) && rest;
}

/** Returns a condition with new ids, or undefined if it needs a date, a round, a score or a clue left behind. */
function copyCondition(condition: Value, ids: Map<string, string>): Value {
  if (Array.isArray(condition)) {
    const parts = condition.map((part) => copyCondition(part, ids));
    return parts.includes(undefined) ? undefined : (parts as Json[]);
  }
  if (!isObject(condition)) return ids.get(asText(condition));

  const copy: JsonObject = {};
  for (const [field, value] of Object.entries(condition)) {
    if (['after', 'at_least'].includes(field)) copy[field] = value;
    if (['all', 'any', 'of', 'solved', 'since', 'since_unlock'].includes(field))
      copy[field] = copyCondition(value, ids);
    if (copy[field] === undefined) return undefined;
  }
  return copy;
}

/** Returns the ids of the uploads that clues use, in texts and in fields. An answer may only look like an id. */
export function mediaOf(clues: JsonObject[]): string[] {
  const text = JSON.stringify(clues.map((clue) => ({ ...clue, meta: undefined })));
  const references = text.matchAll(/(?:media:|"(?:media|page|image)":")([0-9a-f]{64})/g);
  return [...new Set([...references].map(([, id]) => id!))];
}
