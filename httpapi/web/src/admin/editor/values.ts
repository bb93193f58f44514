/** The values of a draft in words, so that the two sides of a conflict can be compared. */

import { editor as editorText } from '../../i18n/console';
import { embedsOf, withMarkers } from './embeds';
import { languageName } from './forms/translation';
import { idOf } from './items';
import { asList, asObject, asText, isObject, isTranslations, type JsonObject, type Value } from './json';
import { fieldName } from './names';
import { formatPoint, pointOf } from './places';

const kindName = (kind: string) => (editorText.answers.kinds as Record<string, string | undefined>)[kind] ?? kind;

/** Describes a value, with a line for each item of a list. `clue` has the choices that an answer names. */
export function inWords(value: Value, clue: JsonObject = {}): string {
  if (typeof value === 'boolean') return value ? editorText.conflicts.on : editorText.conflicts.off;
  if (typeof value === 'string') return withMarkers(value, embedsOf(value));
  if (Array.isArray(value)) return value.map((item) => inWords(item, clue)).join('\n');
  if (!isObject(value)) return String(value);

  const onOneLine = (inner: Value) => inWords(inner, clue).replaceAll('\n', '; ');
  const labeled = (fields: JsonObject, label: (name: string) => string) =>
    Object.entries(fields).flatMap(([name, inner]) =>
      inner === undefined ? [] : `${label(name)}: ${onOneLine(inner)}`,
    );
  if (isTranslations(value) && !('id' in value)) return labeled(value, languageName).join(', ');

  // An answer begins with its kind and what it accepts, and a place with its coordinates. Ids mean nothing to a user.
  const { kind, value: accepted, ...rest } = value;
  const choiceText = (id: Value) => asObject(asList(clue.choices).find((each) => idOf(asObject(each)) === id)).text;
  const shown = kind === 'choice' ? [accepted].flat().map((id) => choiceText(id) ?? asText(id)) : accepted;
  const subject = shown === undefined ? formatPoint(pointOf(value)) : onOneLine(shown);
  const head = [kind && kindName(asText(kind)), subject].filter(Boolean).join(': ');

  const others = { ...rest, id: undefined, part_id: undefined, lat: undefined, lon: undefined, center: undefined };
  return [head, ...labeled(others, fieldName)].filter(Boolean).join(', ');
}
