import { Globe } from 'lucide-preact';
import { pageLanguages } from '../data/page';
import { language, t } from '../i18n';
import { chooseLanguage, ownName, type Scope } from '../i18n/choice';
import './controls.css';

interface Props {
  scope?: Scope;
  /** If it declares languages, only those are offered. */
  hunt?: { languages?: string[]; language?: string };
  disabled?: boolean;
}

/** Names each language in that language, beside an icon, so that it can be found on a page that one cannot read. */
export function LanguageMenu({ scope = 'h', hunt, disabled }: Props) {
  const codes = hunt?.languages?.length ? hunt.languages : pageLanguages;
  if (codes.length < 2) return null;
  return (
    <div className="row language-menu">
      <Globe />
      <select
        className="input grow"
        aria-label={t.common.language}
        disabled={disabled}
        value={hunt?.language || language}
        onChange={(event) => chooseLanguage(event.currentTarget.value, scope)}
      >
        {codes.map((code) => (
          <option key={code} value={code} lang={code}>
            {ownName(code)}
          </option>
        ))}
      </select>
    </div>
  );
}
