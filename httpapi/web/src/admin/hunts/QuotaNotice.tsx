import { hunts } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { api, body, useQuery } from '../data';

/** The share of a quota from which its use is shown. */
const SHOWN_FROM = 0.8;

/** Tells an owner how many hunts it may still create, once that is few. */
export function QuotaNotice() {
  // The session's copy of these numbers is not read again after a change.
  const { quota, use } = useQuery('quota', () => body(api.GET('/v1/whoami')), { interval: 60_000 }).data ?? {};
  if (!quota || !use || use.hunts < SHOWN_FROM * quota.hunts) return null;
  return (
    <Callout
      tone={use.hunts >= quota.hunts ? 'warn' : 'info'}
      title={hunts.quota.used({ n: use.hunts, limit: quota.hunts })}
    >
      {hunts.quota.advice}
    </Callout>
  );
}
