import { Repeat } from 'lucide-preact';
import { useState } from 'preact/compat';
import { serverClock } from '../../data/time';
import { hunts } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { navigate } from '../../ui/router';
import { api, body, LONG_TIMEOUT, useStaff, withTimeout, type Hunt } from '../data';
import { FormDialog, TimeInput, toast } from '../ui';

const text = hunts.runs;

export function RunAgainDialog({ hunt, onClose }: { hunt: Hunt; onClose: () => void }) {
  const scheduled = !!(hunt.starts_at ?? hunt.ends_at);
  const [start, setStart] = useState(scheduled ? Math.floor(serverClock.now() / 60_000) * 60_000 : NaN);
  async function create(key: string) {
    const run = await body(
      api.POST('/v1/hunts/{hunt}/runs', {
        params: { path: { hunt: hunt.id }, header: { 'Idempotency-Key': key } },
        body: { starts_at: isNaN(start) ? undefined : new Date(start).toISOString() },
        ...withTimeout(LONG_TIMEOUT),
      }),
    );
    toast(text.created({ n: run.run! }));
    navigate(`h/${run.id}/${run.registration === 'visitors' ? 'visits' : 'teams'}`);
  }
  return (
    <FormDialog title={text.title({ hunt: hunt.title })} action={text.create} onSubmit={create} onClose={onClose}>
      <p>{text.help}</p>
      <TimeInput
        label={text.starts}
        hint={scheduled ? text.startsHelp : text.startsOptional}
        required={scheduled}
        initial={start}
        onChange={setStart}
      />
    </FormDialog>
  );
}

/** A run is a new hunt, so an organizer of one hunt gets no button. */
export function RunAgainButton({ hunt }: { hunt: Hunt }) {
  const [open, setOpen] = useState(false);
  if (useStaff().hunt) return null;
  return (
    <>
      <Button icon={Repeat} onClick={() => setOpen(true)}>
        {text.action}
      </Button>
      {open && <RunAgainDialog hunt={hunt} onClose={() => setOpen(false)} />}
    </>
  );
}
