import type { LucideIcon } from 'lucide-preact';
import type { ReactNode } from 'preact/compat';
import { t } from '../i18n';
import { Mark } from './Mark';
import './surfaces.css';

/** The content of a list that has no items. */
export function Empty({ icon: Icon, title, children }: { icon: LucideIcon; title: string; children?: ReactNode }) {
  return (
    <div className="empty">
      <Icon />
      <h2>{title}</h2>
      {children && <p className="muted">{children}</p>}
    </div>
  );
}

export function Loading() {
  return (
    <div className="empty loading" role="status">
      <Mark size={56} className="stacking" />
      <span className="muted">{t.common.loading}</span>
    </div>
  );
}
