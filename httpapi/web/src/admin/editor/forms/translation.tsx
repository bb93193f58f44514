/** The language being edited. A field that holds a text shows and changes only that language. */

import { createContext, use } from 'preact/compat';
import type { Schemas } from '../../../data/model';
import { locale } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { embedsOf, withMarkers } from '../embeds';
import { asText, Cursor, formatPath, within, type JsonObject, type Value } from '../json';
import { isTextAt, languagesOf, needsTranslation, translationOf, withTranslation } from '../languages';

interface Edited {
  document: JsonObject;
  /** Empty if the hunt lists none. */
  language: string;
  /** The outdated translations and untranslated answers of all languages, as of the last check. */
  issues: Schemas['TranslationIssue'][];
  /** Confirms that outdated translations are still correct. */
  confirm: (ids: string[]) => void;
}

export const EditedLanguage = createContext<Edited>({ document: {}, language: '', issues: [], confirm: () => {} });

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
  /** Returns the original as the field would show it. */
  display?: (text: string) => string;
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

/** The text to translate from. */
export function Original({ at, original, language, display = String }: Translation) {
  const { issues, confirm } = use(EditedLanguage);
  if (!original) return null;
  const text = [original].flat().map(asText).join(', ');
  // A field may have a list of texts, or the short form of an answer.
  const own = issues.filter((issue) => issue.language === language && within(issue.path, formatPath(at.path)));
  const outdated = own.flatMap((issue) => issue.outdated_id ?? []);
  const missing = !at.value && (needsTranslation(at.path) || own.length > outdated.length);
  return (
    <div className="editor-original small" data-attention={missing || outdated.length > 0}>
      <p dir="auto">{display(withMarkers(text, embedsOf(text))).trim()}</p>
      {missing && (
        <div className="row wrap">
          <strong className="grow">{editorText.languages.untranslated}</strong>
          <Button variant="quiet" onClick={() => at.set(original)}>
            {editorText.languages.copy}
          </Button>
        </div>
      )}
      {outdated.length > 0 && (
        <div className="row wrap">
          <strong className="grow">{editorText.languages.changed}</strong>
          <Button variant="quiet" onClick={() => confirm(outdated)}>
            {editorText.languages.confirm}
          </Button>
        </div>
      )}
    </div>
  );
}
