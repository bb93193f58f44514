import { LoaderCircle, type LucideIcon } from 'lucide-preact';
import type { ComponentProps } from 'preact/compat';
import './controls.css';

interface Props extends ComponentProps<'button'> {
  variant?: 'primary' | 'secondary' | 'quiet' | 'danger';
  icon?: LucideIcon;
  /** Shows a spinner and ignores clicks. Unlike a disabled button, a busy one keeps the focus. */
  busy?: boolean;
}

export function Button({ variant = 'secondary', icon: Icon, busy, className = '', onClick, children, ...rest }: Props) {
  return (
    <button
      type="button"
      className={`button ${variant} ${className}`}
      aria-disabled={busy || undefined}
      onClick={busy ? (event) => event.preventDefault() : onClick}
      {...rest}
    >
      {busy ? <Spinner /> : Icon && <Icon />}
      {children}
    </button>
  );
}

/** A square button whose label is for screen readers and the tooltip. */
export function IconButton({ label, className = '', ...rest }: Props & { icon: LucideIcon; label: string }) {
  return <Button className={`square ${className}`} aria-label={label} title={label} {...rest} />;
}

export function Spinner() {
  return <LoaderCircle className="spinner" />;
}
