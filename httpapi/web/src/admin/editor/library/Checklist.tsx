import { t } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import type { ReactNode } from 'preact/compat';
import './library.css';

const words = editorText.library;

interface Props<T> {
  items: { value: T; label: string; points?: number }[];
  /** It may also have values that are not listed at the moment. */
  chosen: T[];
  onChange: (chosen: T[]) => void;
  /** Further buttons. */
  children?: ReactNode;
}

/** A list of clues, of which the organizer checks some. */
export function Checklist<T>({ items, chosen, onChange, children }: Props<T>) {
  const values = items.map(({ value }) => value);
  const hasAll = values.every((value) => chosen.includes(value));
  const set = (changed: T[], checked: boolean) =>
    onChange([...chosen.filter((value) => !changed.includes(value)), ...(checked ? changed : [])]);

  if (items.length === 0) return <p className="muted">{words.empty}</p>;
  return (
    <>
      <div className="row wrap">
        {children}
        <Button onClick={() => set(values, !hasAll)}>{hasAll ? words.none : words.all}</Button>
      </div>
      <div className="library-list">
        {items.map(({ value, label, points }, i) => (
          <label key={i} className="checkbox">
            <input
              type="checkbox"
              checked={chosen.includes(value)}
              onChange={(event) => set([value], event.currentTarget.checked)}
            />
            <bdi className="grow">{label}</bdi>
            {!!points && <small className="muted numeric">{t.common.points({ n: points })}</small>}
          </label>
        ))}
      </div>
    </>
  );
}
