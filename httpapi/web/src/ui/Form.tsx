import type { ReactNode } from 'preact/compat';
import { t } from '../i18n';
import './controls.css';

/** A column of controls that Enter submits. */
export function Form({ onSubmit, children }: { onSubmit: () => void; children: ReactNode }) {
  return (
    <form
      className="stack form"
      onSubmit={(event) => {
        event.preventDefault();
        onSubmit();
      }}
    >
      {children}
    </form>
  );
}

/** A divider between alternatives. */
export function Or() {
  return <p className="or">{t.common.or}</p>;
}
