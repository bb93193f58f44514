/** Templates are written in several languages, of which a new hunt keeps some. */

import type { Schemas } from '../../data/model';
import { asObject, isObject, type Json, type JsonObject } from './json';
import { languagesOf } from './languages';

/** Returns a template with only the given languages. The first becomes its default. */
export function inLanguages(document: JsonObject, languages: string[]): JsonObject {
  const [original] = languagesOf(document);
  if (!original) return document;
  function reduce(value: Json): Json {
    if (Array.isArray(value)) return value.map(reduce);
    if (!isObject(value)) return value;
    const fallback = value[original!];
    if (typeof fallback !== 'string') {
      return Object.fromEntries(Object.entries(value).map(([field, inner]) => [field, reduce(inner!)]));
    }
    const texts = languages.map((language) => [language, value[language] ?? fallback] as const);
    return texts.length === 1 ? texts[0]![1] : Object.fromEntries(texts);
  }
  return { ...asObject(reduce(document)), languages };
}

/** Returns a text that is the same in all languages, so that no translation is reported as missing. */
export function inEach(languages: string[], text: string): Json {
  return languages.length > 1 ? Object.fromEntries(languages.map((language) => [language, text])) : text;
}

/** Returns the URL of a template's cover, if that is a drawing. */
export function coverOf({ document, files }: Schemas['Template']): string | undefined {
  const { cover } = asObject((document as JsonObject).brand);
  const file = files.find(({ id, path }) => id === cover && path.endsWith('.svg'));
  return file && `data:image/svg+xml;base64,${file.data}`;
}
