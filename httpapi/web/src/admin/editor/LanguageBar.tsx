import { Languages } from 'lucide-preact';
import { use, useMemo, useRef } from 'preact/compat';
import { editor as editorText } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Select } from '../ui';
import { EditedLanguage, languageName } from './forms/translation';
import { subjectOf } from './items';
import { formatPath } from './json';
import { missingTexts } from './languages';
import type { ViewProps } from './view';
import './languages.css';

const words = editorText.languages;

/** Chooses the language being edited, and leads to one missing or outdated translation after another. */
export function LanguageBar({ select, setLanguage }: Pick<ViewProps, 'select' | 'setLanguage'>) {
  const { document, language, issues } = use(EditedLanguage);
  const missing = useMemo(() => missingTexts(document), [document]);
  const shown = useRef('');
  if (missing.size < 2) return null;
  const pathsOf = (code: string) => [
    ...missing.get(code)!.map(formatPath),
    ...issues.filter((issue) => issue.language === code).map(({ path }) => path),
  ];
  const paths = pathsOf(language);
  const options = [...missing.keys()].map((value) => ({
    value,
    label: words.option({ language: languageName(value), n: pathsOf(value).length }),
  }));
  function showNext() {
    const path = paths[(paths.indexOf(shown.current) + 1) % paths.length]!;
    shown.current = path;
    select(subjectOf(document, path), { path });
  }
  return (
    <div className="editor-languages row">
      <Languages />
      <Select compact label={words.editing} value={language} options={options} onChange={setLanguage} />
      {paths.length > 0 && (
        <Button variant="quiet" onClick={showNext}>
          {words.next}
        </Button>
      )}
    </div>
  );
}
