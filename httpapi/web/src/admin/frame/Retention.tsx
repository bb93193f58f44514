import { Eraser } from 'lucide-preact';
import { parseDuration, serverClock } from '../../data/time';
import { format } from '../../i18n';
import { frame as text } from '../../i18n/console';
import { Chip } from '../../ui/Callout';
import { Link } from '../../ui/router';
import { api, body, useQuery, type Hunt } from '../data';

/** How long before an erasure the console warns of it, in milliseconds. */
const WARNING_PERIOD = 14 * 86_400_000;

/** How late an erasure must be to count as overdue, in milliseconds. The server's warning has the same value. */
const OVERDUE_AFTER = 10 * 60_000;

export const isOverdue = (at: string) => serverClock.now() - Date.parse(at) > OVERDUE_AFTER;

/**
 * Returns when the personal data of a hunt's teams expires. It reads nothing for a hunt that keeps everything. With a
 * period in milliseconds, it returns only what expires within that, which spares the server from loading an idle hunt.
 */
export function useRetention({ id, version, privacy }: Hunt, within?: number) {
  async function read() {
    if (!parseDuration(privacy?.retain)) return undefined;
    const query = { until: within ? new Date(serverClock.now() + within).toISOString() : undefined };
    return body(api.GET('/v1/hunts/{hunt}/retention', { params: { path: { hunt: id }, query } }));
  }
  return useQuery(`${id} ${version}`, read, { interval: 60_000 }).data;
}

function useImminentErasure(hunt: Hunt): { warning: string; short: string } | undefined {
  const at = useRetention(hunt, WARNING_PERIOD)?.first_at;
  if (!at || Date.parse(at) - serverClock.now() > WARNING_PERIOD) return undefined;

  const date = format.time(at);
  if (isOverdue(at)) return { warning: text.retention.overdue({ date }), short: text.retention.overdueShort };
  if (hunt.registration === 'visitors') return undefined; // some visitor is always about to be deleted
  const warning = hunt.solo ? text.retention.warningWithNames : text.retention.warning;
  return { warning: warning({ date }), short: text.retention.short({ date }) };
}

/** The warning above each page of a hunt. */
export function RetentionBanner({ hunt }: { hunt: Hunt }) {
  const erasure = useImminentErasure(hunt);
  if (!erasure) return null;
  return (
    <p className="console-warning">
      <Eraser />
      <span className="grow">
        {erasure.warning} <Link to={`h/${hunt.id}/results`}>{text.retention.details}</Link>
      </span>
    </p>
  );
}

/** The warning in the list of hunts. */
export function RetentionChip({ hunt }: { hunt: Hunt }) {
  const erasure = useImminentErasure(hunt);
  if (!erasure) return null;
  return (
    <p>
      <Chip tone="warn" icon={Eraser}>
        {erasure.short}
      </Chip>
    </p>
  );
}
