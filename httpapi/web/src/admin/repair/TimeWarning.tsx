import { TimerReset } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { time as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { api, body, LONG_TIMEOUT, useQuery, withTimeout } from '../data';
import { FormDialog, toast } from '../ui';

/** The milliseconds by which this device and the server may differ without a warning. */
const CLOCK_TOLERANCE = 60_000;

interface Props {
  hunt: string;
  title?: string;
  className?: string;
}

/** Offers a repair while a hunt's time is ahead of the server's clock. */
export function TimeWarning({ hunt, title, className }: Props) {
  const [confirming, setConfirming] = useState(false);
  const read = () => body(api.GET('/v1/hunts/{hunt}/time', { params: { path: { hunt } } }));
  const { data } = useQuery(hunt, read, {
    on: ['hunt'],
    spacing: 2000,
    interval: 60_000,
    changesAt: (time) => (time.ahead ? Date.parse(time.now) + 15_000 : Infinity), // the clock may catch up
  });
  if (!data?.ahead) return null;
  return (
    <div className={className} role="alert">
      <Callout tone="bad" title={text.title({ hunt: title || hunt })}>
        <div className="stack tight">
          <p>{text.problem({ lead: format.duration(Date.parse(data.log_time!) - Date.parse(data.now)) })}</p>
          <div className="row">
            <Button icon={TimerReset} onClick={() => setConfirming(true)}>
              {text.action}
            </Button>
          </div>
        </div>
      </Callout>
      {confirming && <RepairDialog hunt={hunt} now={Date.parse(data.now)} onClose={() => setConfirming(false)} />}
    </div>
  );
}

function RepairDialog({ hunt, now, onClose }: { hunt: string; now: number; onClose: () => void }) {
  async function repair() {
    await body(api.POST('/v1/hunts/{hunt}/time/repair', { params: { path: { hunt } }, ...withTimeout(LONG_TIMEOUT) }));
    toast(text.done);
  }
  return (
    <FormDialog title={text.question} action={text.action} onSubmit={repair} onClose={onClose}>
      <p>
        {text.clock} <strong>{new Date(now).toLocaleString('en', { dateStyle: 'full', timeStyle: 'short' })}</strong>.
      </p>
      {Math.abs(now - Date.now()) > CLOCK_TOLERANCE && <Callout tone="warn">{text.disagrees}</Callout>}
      <p>{text.effect}</p>
      <p>{text.otherwise}</p>
    </FormDialog>
  );
}
