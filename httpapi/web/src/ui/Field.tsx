import { useId, type ComponentProps, type ReactNode } from 'react';
import './controls.css';

interface Props extends Omit<ComponentProps<'input'>, 'onChange'> {
  label: string;
  hint?: string;
  /** Turns off autocorrection, which would rewrite answers and codes. */
  verbatim?: boolean;
  onChange: (value: string) => void;
  /** Buttons that follow the input on its line. */
  children?: ReactNode;
}

const noCorrection = { autoComplete: 'off', autoCorrect: 'off', autoCapitalize: 'none', spellCheck: false };

/** A labeled text input. */
export function Field({ label, hint, verbatim, onChange, children, className = '', ...rest }: Props) {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <div className="row">
        <input
          id={id}
          className={`input grow ${className}`}
          dir="auto"
          aria-describedby={hint && `${id}-hint`}
          onChange={(event) => onChange(event.target.value)}
          {...(verbatim && noCorrection)}
          {...rest}
        />
        {children}
      </div>
      {hint && (
        <p id={`${id}-hint`} className="muted small">
          {hint}
        </p>
      )}
    </div>
  );
}
