import { Check, Copy, Search } from 'lucide-preact';
import { useId, type ComponentProps, type ReactNode } from 'preact/compat';
import { frame as text } from '../../i18n/console';
import { Button, IconButton } from '../../ui/Button';
import { useCopy } from '../../ui/clipboard';

interface Labeled<T> {
  label: string;
  hint?: string;
  value: T;
  onChange: (value: T) => void;
}

function Labeled({ id, label, hint, children }: { id: string; label: string; hint?: string; children: ReactNode }) {
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      {children}
      {hint && (
        <p id={`${id}-hint`} className="muted small">
          {hint}
        </p>
      )}
    </div>
  );
}

interface SelectProps<T> extends Labeled<T> {
  options: readonly { value: T; label: string }[];
  /** Keeps the label for screen readers only, as in a toolbar. */
  compact?: boolean;
  required?: boolean;
}

export function Select<T extends string>({ label, hint, value, options, compact, required, onChange }: SelectProps<T>) {
  const id = useId();
  const select = (
    <select
      id={id}
      className="input"
      aria-label={compact ? label : undefined}
      aria-describedby={hint && `${id}-hint`}
      required={required}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value as T)}
    >
      {options.map((option) => (
        <option key={option.value} value={option.value}>
          {option.label}
        </option>
      ))}
    </select>
  );
  return compact ? select : <Labeled {...{ id, label, hint }}>{select}</Labeled>;
}

type TextAreaProps = Labeled<string> & Omit<ComponentProps<'textarea'>, 'onChange' | 'value' | 'role'>;

export function TextArea({ label, hint, onChange, className = '', ...rest }: TextAreaProps) {
  const id = useId();
  return (
    <Labeled {...{ id, label, hint }}>
      <textarea
        id={id}
        className={`input ${className}`}
        dir="auto"
        rows={3}
        aria-describedby={hint && `${id}-hint`}
        onChange={(event) => onChange(event.currentTarget.value)}
        {...rest}
      />
    </Labeled>
  );
}

/** While it is busy, it ignores clicks but keeps the focus. */
export function Checkbox({ label, hint, value, busy, onChange }: Labeled<boolean> & { busy?: boolean }) {
  return (
    <label className="checkbox">
      <input
        type="checkbox"
        checked={value}
        aria-disabled={busy || undefined}
        onClick={(event) => busy && event.preventDefault()}
        onChange={(event) => onChange(event.currentTarget.checked)}
      />
      <span>
        {label}
        {hint && <span className="muted small">{hint}</span>}
      </span>
    </label>
  );
}

export function SearchBox({ label, value, onChange }: Labeled<string>) {
  return (
    <div className="search-box">
      <Search />
      <input
        type="search"
        className="input"
        aria-label={label}
        placeholder={label}
        value={value}
        onChange={(event) => onChange(event.currentTarget.value)}
      />
    </div>
  );
}

/** Copies a value to the clipboard. If compact, it shows only its icon. */
export function CopyButton({ label, value, compact }: { label: string; value: string; compact?: boolean }) {
  const { copied, onClick } = useCopy(value);
  const props = { icon: copied ? Check : Copy, onClick };
  if (compact) return <IconButton variant="quiet" label={copied ? text.copied : label} {...props} />;
  return (
    <Button aria-live="polite" {...props}>
      {copied ? text.copied : label}
    </Button>
  );
}
