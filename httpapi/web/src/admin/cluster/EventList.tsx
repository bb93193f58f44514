import { ArrowRightLeft, Check, Crown, Minus, MoveRight, Plus, Split, X } from 'lucide-preact';
import type { Schemas } from '../../data/model';
import { format } from '../../i18n';
import { cluster as text } from '../../i18n/console';
import { Panel } from '../ui';
import { describe, type Kind } from './events';

const MAX_LISTED = 200;

/** Only a failure is red. An election is a warning, because its partition could not serve until then. */
export const eventStyles = {
  down: { Icon: X, tone: 'bad' },
  up: { Icon: Check, tone: 'good' },
  join: { Icon: Plus, tone: 'good' },
  leave: { Icon: Minus, tone: 'neutral' },
  election: { Icon: Crown, tone: 'warn' },
  transfer: { Icon: ArrowRightLeft, tone: 'neutral' },
  move: { Icon: MoveRight, tone: 'info' },
  split: { Icon: Split, tone: 'info' },
} as const;

/** The symbol of a kind of event, which is the same in the list, the charts and their legend. */
export function EventSymbol({ kind, count = 1 }: { kind: Kind; count?: number }) {
  const { Icon, tone } = eventStyles[kind];
  return (
    <span className={`event-symbol tone-${tone}`} aria-hidden>
      <Icon />
      {count > 1 && format.number(count)}
    </span>
  );
}

/** The events of the history, newest first. */
export function EventList({ history, name }: { history?: Schemas['ClusterHistory']; name: (id: string) => string }) {
  const words = text.events;
  const sentences = describe(history?.events ?? [], name)
    .slice(-MAX_LISTED)
    .reverse();
  // A history without points says nothing about the last minutes.
  const isQuiet = sentences.length === 0 && !!history?.points.length;
  return (
    <Panel flush title={words.title} className="cluster-events">
      <div role="log" aria-label={words.title} tabIndex={0}>
        {isQuiet && <p className="muted">{words.none}</p>}
        {sentences.map(({ key, at, kind, message, index }) => (
          <div key={key}>
            <EventSymbol kind={kind} />
            <p>
              {message}{' '}
              <small className="muted numeric">
                {format.exactTime(at)}
                {index && ` · ${words.entry({ index })}`}
              </small>
            </p>
          </div>
        ))}
      </div>
    </Panel>
  );
}
