import { useId, useLayoutEffect, useRef, type ComponentProps, type ReactNode } from 'preact/compat';
import './controls.css';

interface Props extends Omit<ComponentProps<'input'>, 'onChange' | 'type' | 'role'> {
  role?: 'spinbutton';
  type?: 'text' | 'search' | 'password' | 'url' | 'time' | 'datetime-local';
  label: string;
  hint?: string;
  /** Says what is wrong with the text, and keeps the field's form from being submitted. */
  error?: string;
  /** Turns off autocorrection, which would rewrite answers and codes. */
  verbatim?: boolean;
  onChange: (value: string) => void;
  /** Buttons that follow the input on its line. */
  children?: ReactNode;
}

const noCorrection = { autoComplete: 'off', autoCorrect: 'off', autoCapitalize: 'none', spellcheck: false } as const;

/** A labeled text input. */
export function Field({
  label,
  type,
  role,
  hint,
  error,
  verbatim,
  onChange,
  children,
  className = '',
  ...rest
}: Props) {
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => input.current?.setCustomValidity(error ?? ''), [error]);
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <div className="row">
        <input
          ref={input}
          id={id}
          role={role}
          type={type as 'text'} // Preact's types take only one type at a time
          className={`input grow ${className}`}
          dir={rest.value ? 'auto' : undefined} // an empty field would be left to right
          aria-invalid={!!error || undefined}
          aria-describedby={error ? `${id}-error` : hint && `${id}-hint`}
          onChange={(event) => onChange(event.currentTarget.value)}
          {...(verbatim && noCorrection)}
          {...rest}
        />
        {children}
      </div>
      {error && (
        <p id={`${id}-error`} role="alert" className="field-error small tone-bad">
          {error}
        </p>
      )}
      {hint && (
        <p id={`${id}-hint`} className="muted small">
          {hint}
        </p>
      )}
    </div>
  );
}
