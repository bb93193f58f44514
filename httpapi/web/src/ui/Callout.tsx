import { CircleAlert, CircleCheck, Info, TriangleAlert, type LucideIcon } from 'lucide-preact';
import type { ReactNode } from 'preact/compat';
import './surfaces.css';

export type Tone = 'good' | 'warn' | 'bad' | 'info' | 'accent' | 'neutral';

const icons = { good: CircleCheck, warn: TriangleAlert, bad: CircleAlert, info: Info, accent: Info, neutral: Info };

interface Props {
  tone: Tone;
  icon?: LucideIcon;
  title?: string;
  children?: ReactNode;
}

/** A tinted message. The icon and the words carry the meaning, so color is never the only signal. */
export function Callout({ tone, icon: Icon = icons[tone], title, children }: Props) {
  return (
    <div className={`callout tone-${tone}`}>
      <Icon />
      <div className="grow">
        {title && <strong className="callout-title">{title}</strong>}
        {children}
      </div>
    </div>
  );
}

/** An error that screen readers announce at once. It renders nothing without a message. */
export function Alert({ children }: { children?: string }) {
  if (!children) return null;
  return (
    <div role="alert" className="alert">
      <Callout tone="bad">{children}</Callout>
    </div>
  );
}

export function Chip({ tone = 'neutral', icon: Icon, children }: Partial<Omit<Props, 'title'>>) {
  return (
    <span className={`chip tone-${tone}`}>
      {Icon && <Icon />}
      {children}
    </span>
  );
}
