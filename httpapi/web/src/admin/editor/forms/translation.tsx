/** The language being edited. A field that holds a text shows and changes only that language. */

import { createContext, use } from 'preact/compat';
import { locale } from '../../../i18n';
import { editor as catalog } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { embedsOf, withMarkers } from '../embeds';
import { asText, Cursor, type JsonObject, type Value } from '../json';
import { isTextAt, languagesOf, needsTranslation, translationOf, withTranslation } from '../languages';

/** The language is empty if the hunt lists none. */
export const EditedLanguage = createContext<{ document: JsonObject; language: string }>({ document: {}, language: '' });

const names = new Intl.DisplayNames(locale, { type: 'language' });

export function languageName(code: string): string {
  try {
    return names.of(code) ?? code;
  } catch {
    return code; // a draft may have any text
  }
}

export interface Translation {
  /** The value in the language being edited. */
  at: Cursor;
  language?: string;
  /** What to translate from. It is absent while the original itself is edited. */
  original?: Value;
}

/** Narrows a cursor to the language being edited, if its value is a text. */
export function useTranslation(whole: Cursor): Translation {
  const { document, language } = use(EditedLanguage);
  if (!language || !isTextAt(document, whole.path)) return { at: whole };
  const languages = languagesOf(document);
  const read = (text: Value) => translationOf(text, languages, language);
  const at = new Cursor(read(whole.value), whole.path, (change, source) =>
    whole.update((text) => withTranslation(text, languages, language, change(read(text))), source && source + language),
  );
  const first = languages.find((each) => translationOf(whole.value, languages, each)) ?? language;
  return { at, language, original: first === language ? undefined : translationOf(whole.value, languages, first) };
}

/** The text to translate from. A copy of it brings its pictures along. */
export function Original({ at, original }: Translation) {
  if (!original) return null;
  const text = [original].flat().map(asText).join(', ');
  const missing = !at.value && needsTranslation(at.path);
  return (
    <div className="editor-original small" data-missing={missing}>
      <p dir="auto">{withMarkers(text, embedsOf(text)).trim()}</p>
      {missing && (
        <div className="row wrap">
          <strong className="grow">{catalog.languages.untranslated}</strong>
          <Button variant="quiet" onClick={() => at.set(original)}>
            {catalog.languages.copy}
          </Button>
        </div>
      )}
    </div>
  );
}
