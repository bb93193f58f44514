import { useId, type ComponentProps, type ReactNode } from 'preact/compat';
import './controls.css';

interface Props extends Omit<ComponentProps<'input'>, 'onChange' | 'type' | 'role'> {
  type?: 'text' | 'search' | 'password' | 'number' | 'url' | 'time' | 'datetime-local';
  label: string;
  hint?: string;
  /** Turns off autocorrection, which would rewrite answers and codes. */
  verbatim?: boolean;
  onChange: (value: string) => void;
  /** Buttons that follow the input on its line. */
  children?: ReactNode;
}

const noCorrection = { autoComplete: 'off', autoCorrect: 'off', autoCapitalize: 'none', spellcheck: false } as const;

/** A labeled text input. */
export function Field({ label, type, hint, verbatim, onChange, children, className = '', ...rest }: Props) {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <div className="row">
        <input
          id={id}
          type={type as 'text'} // Preact's types take only one type at a time
          className={`input grow ${className}`}
          dir={rest.value ? 'auto' : undefined} // an empty field would be left to right
          aria-describedby={hint && `${id}-hint`}
          onChange={(event) => onChange(event.currentTarget.value)}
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
