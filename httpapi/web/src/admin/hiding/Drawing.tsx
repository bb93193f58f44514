import { editor as editorText } from '../../i18n/console';
import './hiding.css';
import { CREDIT } from './places';

/** An SVG file that is not uploaded. The text beside it says what it shows. */
export function Drawing({ svg, className = '' }: { svg: string; className?: string }) {
  return <img className={`hiding-drawing ${className}`} src={`data:image/svg+xml,${encodeURIComponent(svg)}`} alt="" />;
}

export function Credit() {
  return (
    <p className="hiding-credit small">
      {editorText.hiding.credit}{' '}
      <a href={CREDIT.source} target="_blank" rel="noreferrer">
        {CREDIT.author}
      </a>
      ,{' '}
      <a href={CREDIT.terms} target="_blank" rel="noreferrer">
        {CREDIT.license}
      </a>
    </p>
  );
}
