import type { LucideIcon } from 'lucide-preact';
import './editor.css';

/** A way to begin a hunt. */
export function SourceCard({
  icon: Icon,
  cover,
  title,
  help,
  onClick,
}: {
  icon: LucideIcon;
  cover?: string;
  title: string;
  help?: string;
  onClick: () => void;
}) {
  return (
    <button type="button" className="card editor-source" onClick={onClick}>
      {cover ? (
        <img src={cover} alt="" />
      ) : (
        <span className="stone tone-accent">
          <Icon />
        </span>
      )}
      <span className="grow">
        <strong>{title}</strong>
        <span className="muted">{help}</span>
      </span>
    </button>
  );
}
