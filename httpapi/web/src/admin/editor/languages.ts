/** The texts of a draft. Each is a string in the hunt's default language, or an object with strings by language. */

import { withUploadsOf } from './embeds';
import { asList, asObject, asText, getIn, isObject, isTranslations } from './json';
import type { Json, JsonObject, Path, Value } from './json';

/** The fields that hold texts, apart from answers. A test compares them with the schema. */
export const TEXT_FIELDS =
  'after attribution description directions ending intro notice prompt reply solution tags teaser text title'.split(
    ' ',
  );

/** The fields in which nothing is a text, whatever its name. */
const UNTRANSLATED = ['meta', 'deleted_clues', 'deleted_choices'];

export const languagesOf = (document: JsonObject) => asList(document.languages).map(asText);

const isAnswers = (step: unknown) => step === 'answers' || step === 'nudges';
const isAnswer = (path: Path) => path.at(-1) === 'value' || isAnswers(path.at(-2));

/** Whether the value at a path is a text, or a list of them. */
export function isTextAt(document: JsonObject, path: Path): boolean {
  const field = path.filter((step) => typeof step === 'string').at(-1) ?? '';
  if (UNTRANSLATED.some((step) => path.includes(step))) return false;
  if (field === 'after') return path.length === 3; // except in a clue, it is a duration
  if (field === 'value') return (asObject(getIn(document, path.slice(0, 4))).kind ?? 'text') === 'text';
  return TEXT_FIELDS.includes(field) || isAnswers(path.at(-2));
}

/** Returns a copy of a draft with each text replaced. */
function mapTexts(document: JsonObject, change: (text: Json, path: Path) => Value): JsonObject {
  function visit(value: Value, path: Path): Value {
    if (path.at(-1) === 'codes') return value; // there may be 100,000
    if ((typeof value === 'string' || isTranslations(value)) && isTextAt(document, path)) return change(value!, path);
    if (Array.isArray(value)) return value.map((item, i) => visit(item, [...path, i]) ?? item);
    if (!isObject(value)) return value;
    return Object.fromEntries(Object.entries(value).map(([field, inner]) => [field, visit(inner, [...path, field])]));
  }
  return asObject(visit(document, []));
}

export const byLanguage = (text: Value, [first = '']: string[]) => (isObject(text) ? text : { [first]: text });

/** Is the inverse of byLanguage. Like the server, it keeps the hunt's languages, in their order. */
export function fromLanguages(texts: JsonObject, languages: string[]): Value {
  const present = languages.filter((language) => texts[language]);
  if (present.some((language) => language !== languages[0])) {
    return Object.fromEntries(present.map((language) => [language, texts[language]]));
  }
  return present[0] && texts[present[0]];
}

/** Returns a text, or a list of them, in one language and without a fallback. */
export function translationOf(text: Value, languages: string[], language: string): Value {
  if (!Array.isArray(text)) return byLanguage(text, languages)[language];
  const items = text.flatMap<Json>((item) => translationOf(item, languages, language) ?? []);
  return items.length > 0 ? items : undefined;
}

/** Replaces one language of a text. In a list, an item that is still there keeps its other languages. */
export function withTranslation(text: Value, languages: string[], language: string, to: Value): Value {
  if (!Array.isArray(text) && !Array.isArray(to)) {
    return fromLanguages({ ...byLanguage(text, languages), [language]: to }, languages);
  }
  const old = asList(text);
  const typed = asList(to);
  const same = (item: Value) => old.find((each) => translationOf(each, languages, language) === item);
  const isDefault = language === languages[0];
  const items = (isDefault || typed.length > old.length ? typed : old).flatMap<Json>(
    (_, i) => (isDefault && same(typed[i])) || (withTranslation(old[i], languages, language, typed[i]) ?? []),
  );
  return items.length > 0 ? items : undefined;
}

/** Returns a draft as a player of one language sees it. */
export function localized(document: JsonObject, language: string): JsonObject {
  return mapTexts(document, (text) => {
    const translation = asText(asObject(text)[language]);
    return translation ? withUploadsOf(asText(text), translation) : asText(text);
  });
}

/** Changes a draft's languages. A text that has none of the new ones stays, in the default language. */
export function withLanguages(document: JsonObject, languages: string[]): JsonObject {
  const before = languagesOf(document);
  const change = (text: Json) => fromLanguages(byLanguage(text, before), languages) ?? asText(text);
  return { ...mapTexts(document, change), languages: languages.length > 0 ? languages : undefined };
}

/** Whether a missing translation is a gap. Answers count in every language, and credits are names. */
export const needsTranslation = (path: Path) => !isAnswer(path) && path.at(-1) !== 'attribution';

/** Returns, for each language, the paths of the texts that lack it. */
export function missingTexts(document: JsonObject): Map<string, Path[]> {
  const languages = languagesOf(document);
  const missing = new Map(languages.map((language) => [language, [] as Path[]]));
  if (languages.length < 2) return missing;
  mapTexts(document, (text, path) => {
    for (const [language, paths] of missing) {
      if (text && needsTranslation(path) && !translationOf(text, languages, language)) paths.push(path);
    }
    return text;
  });
  return missing;
}

/** Confirms that outdated translations are still correct. The server removes their entries when the draft is saved. */
export function withConfirmed(document: JsonObject, ids: string[]): JsonObject {
  const confirm = (entry: Json) =>
    ids.includes(asText(asObject(entry).id)) ? { ...asObject(entry), checked: true } : entry;
  return { ...document, outdated_translations: asList(document.outdated_translations).map(confirm) };
}
