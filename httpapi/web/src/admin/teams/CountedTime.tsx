import { Smartphone } from 'lucide-preact';
import { format } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { Chip } from '../../ui/Callout';
import type { Times } from './claims';

/** Shows the time at which an event counts, unless that is its arrival, and marks one that a phone reported. */
export function CountedTime({ of: { played_at, claimed_at } }: { of: Times }) {
  if (!played_at) return null;
  return (
    <p className="row wrap muted small">
      {claimed_at && (
        <Chip tone="info" icon={Smartphone}>
          {text.claim.mark}
        </Chip>
      )}
      {text.timeline.countsAt({ time: format.exactTime(played_at) })}
    </p>
  );
}
