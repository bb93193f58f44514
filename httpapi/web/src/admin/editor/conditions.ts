/** Unlock conditions, by kind and in words. */

import { parseDuration } from '../../data/time';
import { format } from '../../i18n';
import { editor as editorText } from '../../i18n/console';
import { asList, asNumber, asObject, asText, isObject, type JsonObject, type Value } from './json';
import { idOf, itemsOf, titleOf, type List } from './items';

/** The field that tells each kind from those after it. */
const KINDS = [
  'solved',
  'all',
  'any',
  'of',
  'round',
  'at_least',
  'score',
  'since',
  'since_unlock',
  'after',
  'at',
] as const;
export type Kind = (typeof KINDS)[number];

export function kindOf(condition: Value): Kind | undefined {
  return typeof condition === 'string' ? 'solved' : KINDS.find((field) => field in asObject(condition));
}

/** Returns a function that gives the title of a clue or a round, or its id if there is none. */
export function titles(document: JsonObject): (list: List, id: Value) => string {
  const of = (list: List) => new Map(itemsOf(document, list).map((item) => [idOf(item), titleOf(item, document)]));
  const all = { clues: of('clues'), rounds: of('rounds') };
  return (list, id) => all[list].get(asText(id)) ?? asText(id);
}

export function describe(condition: Value, title: ReturnType<typeof titles>, nested = false): string {
  const { solved, all, any, of, round, at_least, score, since, since_unlock, after, at } = asObject(condition);
  const words = editorText.unlock.words;
  const count = asNumber(at_least) ?? 0;
  const delay = () => format.duration(parseDuration(asText(after)));
  const parts = (list: Value) => asList(list).map((part) => describe(part, title, true));
  const group = (text: string) => (nested ? `(${text})` : text);
  switch (kindOf(condition)) {
    case 'solved':
      return words.solved({ clue: title('clues', isObject(condition) ? solved : condition) });
    case 'all':
      return group(format.list(parts(all)));
    case 'any':
      return group(format.list(parts(any), 'disjunction'));
    case 'of':
      return group(words.of({ n: count, parts: parts(of).join(', ') }));
    case 'round':
      return words.round({ n: count, round: title('rounds', round) });
    case 'at_least':
      return words.at_least({ n: count });
    case 'score':
      return words.score({ n: asNumber(score) ?? 0 });
    case 'since':
      return words.since({ time: delay(), clue: title('clues', since) });
    case 'since_unlock':
      return words.since_unlock({ time: delay(), clue: title('clues', since_unlock) });
    case 'after':
      return words.after({ time: delay() });
    case 'at':
      return isNaN(Date.parse(asText(at))) ? '' : words.at({ time: format.time(asText(at)) });
    default:
      return '';
  }
}
