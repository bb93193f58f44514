import { Clock } from 'lucide-preact';
import { useNow } from '../data/live';
import { format, t } from '../i18n';
import { Callout } from './Callout';

const MINUTE = 60_000;

/** Says how old standings are while they cannot be updated. It renders nothing without a time; see Live.asOf. */
export function AsOf({ time }: { time?: number }) {
  const now = useNow(5000);
  if (time === undefined) return null;
  const minutes = Math.floor((now - time) / MINUTE);
  const age = minutes > 0 ? format.duration(minutes * MINUTE) : t.common.underAMinute;
  return (
    <div className="as-of">
      <Callout tone="info" icon={Clock}>
        {t.common.standingsAsOf({ time: format.time(time, now), age })}
      </Callout>
    </div>
  );
}
