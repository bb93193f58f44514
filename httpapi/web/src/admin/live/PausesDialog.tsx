import { Trash2 } from 'lucide-preact';
import { useState } from 'preact/compat';
import { serverClock } from '../../data/time';
import { format } from '../../i18n';
import { live } from '../../i18n/console';
import { IconButton } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { api, useAction, useHunt, UserError } from '../data';
import { MINUTE, timeOf, timestamp } from '../teams/starts';
import { FormDialog, TimeInput, toast } from '../ui';

const t = live.pauses;

/** Lists the pauses that have ended, and enters one afterwards. */
export function PausesDialog({ onClose }: { onClose: () => void }) {
  const { id, pauses = [] } = useHunt();
  const path = { hunt: id };
  const [now] = useState(Math.floor(serverClock.earliest() / MINUTE) * MINUTE);
  const [from, setFrom] = useState(now);
  const [until, setUntil] = useState(now);
  const removing = useAction();
  const past = pauses.flatMap(({ from, until }) => (until ? { from, until } : []));

  async function add() {
    if (until > serverClock.now()) throw new UserError(t.future);
    const pause = { from: timestamp(from), until: timestamp(until) };
    await api.POST('/v1/hunts/{hunt}/pauses', { params: { path }, body: pause });
    toast(t.added);
  }
  async function remove(pause: (typeof past)[number]) {
    await api.DELETE('/v1/hunts/{hunt}/pauses', { params: { path, query: pause } });
    toast(t.removed, { undo: () => api.POST('/v1/hunts/{hunt}/pauses', { params: { path }, body: pause }) });
    onClose(); // the dialog would cover the offer to undo
  }
  return (
    <FormDialog title={t.title} action={t.action} disabled={!(from < until)} onSubmit={add} onClose={onClose}>
      {past.length > 0 && (
        <ul className="live-list boxed plain divided" aria-label={t.title}>
          {past.map((pause) => {
            const span = t.span({ from: format.time(pause.from), until: format.time(pause.until, timeOf(pause.from)) });
            return (
              <li key={pause.from} className="row">
                <div className="grow">
                  {span}
                  <div className="facts">{format.duration(timeOf(pause.until) - timeOf(pause.from))}</div>
                </div>
                <IconButton
                  variant="quiet"
                  icon={Trash2}
                  label={t.remove({ span })}
                  onClick={() => void removing.run(() => remove(pause))}
                />
              </li>
            );
          })}
        </ul>
      )}
      <Alert>{removing.error}</Alert>
      <p>{t.help}</p>
      <TimeInput label={t.from} required initial={now} onChange={setFrom} />
      <TimeInput
        label={t.until}
        hint={from < until ? t.length({ duration: format.duration(until - from) }) : t.order}
        required
        initial={now}
        onChange={setUntil}
      />
    </FormDialog>
  );
}
