/** Reading and changing the rounds and clues of a draft. */

import { newKey } from '../../data/api';
import { editor as editorText } from '../../i18n/console';
import { nameClue } from '../data/title';
import { HIDING_PREFIX } from '../data/uses';
import { asList, asObject, asText, equal, isObject, moved, type Json, type JsonObject, type Value } from './json';

/** The points of a clue that is added in the editor. */
export const DEFAULT_POINTS = 10;

export type List = 'clues' | 'rounds';

/** What a form shows. */
export type Selection = { list: List; id: string } | { list: 'settings'; id: '' };

/** The query parameters that hold a selection. */
export const selectionParameters = { clues: 'clue', rounds: 'round', settings: 'settings' } as const;

export const itemsOf = (document: JsonObject, list: List) => asList(document[list]).map(asObject);
export const idOf = (item: JsonObject) => asText(item.id);

/** Names any item. With the document, a clue that has neither a title nor words in its task gets its number. */
export function titleOf(item: JsonObject, document: JsonObject = {}): string {
  if (!item.title && idOf(item).startsWith(HIDING_PREFIX)) return editorText.hiding.place.none; // a party's station
  return nameClue(idOf(item), asText(item.title), asText(item.prompt), () => asList(document.clues).indexOf(item));
}

export function indexOf(document: JsonObject, list: List, id: string): number {
  return itemsOf(document, list).findIndex((item) => idOf(item) === id);
}

/** Returns the item that the path of a problem is in. */
export function subjectOf(document: JsonObject, path: string): Selection {
  const [, list, index] = /^(clues|rounds)\[(\d+)\]/.exec(path) ?? [];
  const item = list && itemsOf(document, list as List)[Number(index)];
  return item ? { list: list as List, id: idOf(item) } : { list: 'settings', id: '' };
}

/** Returns a random id, so that two editors who each add a clue do not add the same one. */
export function newId(word: string, digits = 5): string {
  return `${word}-${newKey().slice(0, digits)}`;
}

/** Teams keep a hint by its id, and deleted ids are not in the draft, so a new one is too long to repeat any. */
export function newHintId(): string {
  return newId('hint', 16);
}

/** Returns the id that follows another: walk, walk-2, walk-3. */
export function nextId(id: string): string {
  const [, stem = id, number = 1] = /^(.+)-(\d{1,2})$/.exec(id) ?? [];
  return `${stem}-${Number(number) + 1}`;
}

/** Returns an id that follows from a title, or "" if the title has no Latin letter or digit. */
export function slug(title: string): string {
  const words = title
    .normalize('NFKD')
    .replace(/[\p{M}'’]/gu, '')
    .toLowerCase();
  return words
    .replace(/[^a-z0-9]+/g, '-')
    .slice(0, 40)
    .replace(/^-|-$/g, '');
}

/** Returns the clues of each round, and then those that have none or an unknown one. */
export function groups(document: JsonObject): { round?: JsonObject; clues: JsonObject[] }[] {
  const rounds = itemsOf(document, 'rounds').map((round) => ({ round, clues: [] as JsonObject[] }));
  const byId = new Map(rounds.map((group) => [idOf(group.round), group]));
  const rest = { clues: [] as JsonObject[] };
  for (const clue of itemsOf(document, 'clues')) (byId.get(asText(clue.round)) ?? rest).clues.push(clue);
  return [...rounds, rest];
}

/** Returns the numbers, from 1, of the clues that all teams get in the order of the list. */
export function clueNumbers(document: JsonObject): Map<string, number> {
  const isFixed = (owner: JsonObject) => owner.order === 'fixed' || (!owner.order && owner.open !== undefined);
  const ordered = groups(document).flatMap(({ round, clues }) => (isFixed(round ?? document) ? clues : []));
  return new Map(ordered.map((clue, i) => [idOf(clue), i + 1]));
}

/** Keeps titles such as "Clue 3" true after clues have been moved or removed. `name` returns that of a number. */
export function renumber(before: JsonObject, after: JsonObject, name: (values: { n: number }) => string) {
  const [old, current] = [clueNumbers(before), clueNumbers(after)];
  return mapItems(after, 'clues', (clue) => {
    const [from, to] = [old.get(idOf(clue)), current.get(idOf(clue))];
    return from && to && from !== to && clue.title === name({ n: from }) ? { ...clue, title: name({ n: to }) } : clue;
  });
}

function withItems(document: JsonObject, list: List, items: JsonObject[]): JsonObject {
  return { ...document, [list]: items.length > 0 ? items : undefined };
}

export function mapItems(document: JsonObject, list: List, change: (item: JsonObject) => JsonObject): JsonObject {
  return withItems(document, list, itemsOf(document, list).map(change));
}

/** Adds an item after another, or at the end. */
export function insert(document: JsonObject, list: List, item: JsonObject, after?: string): JsonObject {
  const items = itemsOf(document, list);
  const at = after === undefined ? items.length : indexOf(document, list, after) + 1;
  return withoutRestored(withItems(document, list, [...items.slice(0, at), item, ...items.slice(at)]));
}

/** Moves an item to the place of another. A clue joins that one's round. */
export function move(document: JsonObject, list: List, id: string, target: string): JsonObject {
  const [items, from, to] = [itemsOf(document, list), indexOf(document, list, id), indexOf(document, list, target)];
  if (from < 0 || to < 0) return document;
  if (list === 'clues') items[from] = { ...items[from], round: items[to]!.round };
  return withItems(document, list, moved(items, from, to));
}

/** Removes an item. A round's clues stay. Conditions that name the item stay too, and are reported as errors. */
export function remove(document: JsonObject, list: List, id: string): JsonObject {
  const index = indexOf(document, list, id);
  const rest = itemsOf(document, list).filter((_, i) => i !== index);
  const changed = withItems(document, list, rest);
  if (list === 'clues') return changed;
  // A division's only round stays too, because a division without any would have all.
  const divided = mapDivisionRounds(changed, (rounds) =>
    rounds.length > 1 ? rounds.filter((of) => of !== id) : rounds,
  );
  return mapItems(divided, 'clues', (clue) => (clue.round === id ? { ...clue, round: undefined } : clue));
}

function mapDivisionRounds(document: JsonObject, change: (rounds: Json[]) => Json[]): JsonObject {
  const changed = (division: Json) =>
    isObject(division) && division.rounds ? { ...division, rounds: change(asList(division.rounds)) } : division;
  return { ...document, divisions: document.divisions && asList(document.divisions).map(changed) };
}

/** Removes a clue, and with it the points that teams have earned and spent on it. */
export function revoke(document: JsonObject, id: string): JsonObject {
  return { ...remove(document, 'clues', id), revoked_clues: [...new Set([...asList(document.revoked_clues), id])] };
}

/** Takes the clues that the hunt has again off revoked_clues, which may list only deleted ones. */
export function withoutRestored(document: JsonObject): JsonObject {
  if (!Array.isArray(document.revoked_clues)) return document;
  const present = new Set(itemsOf(document, 'clues').map(idOf));
  const revoked = document.revoked_clues.filter((id) => !present.has(asText(id)));
  return { ...document, revoked_clues: revoked.length > 0 ? revoked : undefined };
}

/** Removes a clue's hint. Those that required it now require what it did. */
export function removeHint(hints: Value, index: number): Json[] {
  const { id, requires } = asObject(asList(hints)[index]);
  return asList(hints)
    .filter((_, i) => i !== index)
    .map((hint) => (isObject(hint) && hint.requires === id ? { ...hint, requires } : hint));
}

/** Returns a copy of a clue without what the server generated for the original: its codes, secret and part ids. */
export function copyOf(clue: JsonObject, id: string, title: Value): JsonObject {
  const fresh = (list: Value) =>
    list &&
    asList(list).map((answer) =>
      isObject(answer)
        ? { ...answer, part_id: undefined, ...(answer.kind === 'code' && { value: undefined }) }
        : answer,
    );
  return { ...clue, id, title, secret: undefined, answers: fresh(clue.answers), nudges: fresh(clue.nudges) };
}

/** Changes an id, and every reference to it. */
export function rename(document: JsonObject, list: List, from: string, to: string): JsonObject {
  const swap = (item: JsonObject, ...fields: string[]): JsonObject => ({
    ...item,
    ...Object.fromEntries(fields.filter((field) => item[field] === from).map((field) => [field, to])),
  });
  function condition(value: Value): Value {
    if (!isObject(value)) return list === 'clues' && value === from ? to : value;
    const changed = list === 'clues' ? swap(value, 'solved', 'since', 'since_unlock') : swap(value, 'round');
    for (const field of ['all', 'any', 'of']) changed[field] &&= asList(changed[field]).map((of) => condition(of)!);
    return changed;
  }
  let changed = mapItems(document, list, (item) => swap(item, 'id'));
  changed = list === 'clues' ? swap(changed, 'finish_clue') : mapItems(changed, 'clues', (clue) => swap(clue, 'round'));
  for (const each of ['rounds', 'clues'] as const) {
    changed = mapItems(changed, each, (item) => ({ ...item, unlock: condition(item.unlock) }));
  }
  if (list === 'clues') {
    const prizes = changed.prizes && asList(changed.prizes).map((prize) => swap(asObject(prize), 'clue'));
    return withoutRestored({ ...changed, prizes });
  }
  return mapDivisionRounds(changed, (rounds) => rounds.map((round) => (round === from ? to : round)));
}

/** Reports whether a past guess may be judged differently after a change. The server compares the answers itself. */
export function affectsVerdicts(before: JsonObject, after: JsonObject): boolean {
  const [earlier, later] = [rulesByClue(before), rulesByClue(after)];
  const changed = [...earlier].some(([id, rules]) => !equal(rules, later.get(id)));

  // Of the guesses from before a clue existed, only a scan can be for it.
  const hasCode = (clue: JsonObject) => asList(clue.answers).some((answer) => asObject(answer).kind === 'code');
  const added = itemsOf(after, 'clues').some((clue) => !earlier.has(idOf(clue)) && hasCode(clue));

  const roundsOf = (hunt: JsonObject, id: string) => asList(find(hunt.divisions, id).rounds).map(asText).sort();
  const divisions = asList(before.divisions).map(asObject).map(idOf);
  return changed || added || divisions.some((id) => !equal(roundsOf(before, id), roundsOf(after, id)));
}

/** Returns the item of a list that has an id, or an empty one. */
function find(list: Value, id: Value): JsonObject {
  return asObject(asList(list).find((item) => asObject(item).id === id));
}

/** Returns, for each clue, the settings that decide when it is open, and where and how many answers it takes. */
function rulesByClue(hunt: JsonObject): Map<string, JsonObject> {
  const rules = new Map<string, JsonObject>();
  for (const { round = {}, clues } of groups(hunt)) {
    for (const [position, clue] of clues.entries()) {
      const { require, location, unlock, closes_at, key_cost, gives_keys } = clue;
      rules.set(idOf(clue), {
        require,
        presence: asObject(location).required_within_m,
        opening: { unlock, closes_at, key_cost, gives_keys, keys: hunt.keys },
        round: { id: round.id, unlock: round.unlock, order: round.order, open: round.open },
        position: round.order || round.open || hunt.order ? position : undefined,
        isFinish: hunt.finish_clue === clue.id,
      });
    }
  }
  return rules;
}
