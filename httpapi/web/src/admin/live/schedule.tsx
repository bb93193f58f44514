/** The dialogs that change a hunt's state and schedule. */

import { useState } from 'preact/compat';
import { serverClock } from '../../data/time';
import { format } from '../../i18n';
import { live } from '../../i18n/admin/live';
import { parseDuration } from '../../i18n/format';
import { Callout } from '../../ui/Callout';
import { Field } from '../../ui/Field';
import { api, editHunt, useHunt, type Schemas } from '../data';
import { Checkbox, FormDialog, toast } from '../ui';
import { announce } from './Notices';

const MINUTE = 60_000;
const MAX_MINUTES = 7 * 24 * 60;

interface Props {
  /** The number of teams whose clock is running. */
  playing: number;
  onClose: () => void;
}

export async function setState(hunt: string, state: Schemas['HuntState']['state'], reason?: string): Promise<void> {
  await api.POST('/v1/hunts/{hunt}/state', { params: { path: { hunt } }, body: { state, reason } });
}

const isFuture = (time?: string) => !!time && Date.parse(time) > serverClock.now();
const timestamp = (ms: number) => new Date(ms).toISOString();

export function StartDialog({ onClose }: Props) {
  const t = live.start;
  const { id, state, starts_at, ends_at, clock } = useHunt();
  const [keep, setKeep] = useState(false);
  const scheduled = isFuture(starts_at);
  async function start() {
    if (scheduled && !keep) await editHunt(id, (document) => (document.starts_at = timestamp(serverClock.earliest())));
    await setState(id, 'open');
    toast(keep ? t.opened : t.done);
  }
  return (
    <FormDialog title={t.title} action={keep ? t.open : t.action} onSubmit={start} onClose={onClose}>
      <p>{clock?.start === 'team' ? t.teamStart : t.help}</p>
      {scheduled && <Callout tone="info">{t.scheduled(format.time(starts_at!))}</Callout>}
      {scheduled && state === 'draft' && <Checkbox label={t.keepSchedule} value={keep} onChange={setKeep} />}
      {ends_at && !isFuture(ends_at) && <Callout tone="warn">{t.ended}</Callout>}
    </FormDialog>
  );
}

export function PauseDialog({ onClose }: Props) {
  const t = live.pause;
  const hunt = useHunt();
  const [reason, setReason] = useState('');
  const [announcing, setAnnouncing] = useState(true);
  async function pause(key: string) {
    const text = reason.trim();
    await setState(hunt.id, 'paused', text);
    if (announcing && text) await announce(hunt.id, { text }, key);
    toast(t.done);
  }
  return (
    <FormDialog title={t.title} action={t.action} onSubmit={pause} onClose={onClose}>
      <p>
        {t.help} {hunt.ends_at && t.endStays}
      </p>
      <Field label={t.reason} placeholder={t.placeholder} maxLength={200} value={reason} onChange={setReason} />
      <Checkbox label={t.announce} value={announcing} onChange={setAnnouncing} />
    </FormDialog>
  );
}

export function ExtendDialog({ onClose }: Props) {
  const t = live.extend;
  // The times are computed from the hunt as it was at first, so that a retry does not add the minutes twice.
  const [{ id, starts_at, ends_at, clock }] = useState(useHunt());
  const [now] = useState(serverClock.now());
  const limit = parseDuration(clock?.limit);
  const extending = !!ends_at || limit > 0;
  const [text, setText] = useState(extending ? '15' : '60');
  const [movesEnd, setMovesEnd] = useState(!!ends_at || !limit);
  const [movesLimit, setMovesLimit] = useState(limit > 0);
  const minutes = /^\d+$/.test(text.trim()) && Number(text) <= MAX_MINUTES ? Number(text) : 0;
  const end = Math.max(now, Date.parse(ends_at ?? starts_at ?? timestamp(now))) + minutes * MINUTE;
  const newLimit = limit + minutes * MINUTE;

  async function save() {
    await editHunt(id, (document) => {
      if (movesEnd) document.ends_at = timestamp(end);
      if (movesLimit) document.clock = { ...document.clock, limit: `${newLimit / 1000}s` };
    });
    toast(t.done);
  }
  return (
    <FormDialog
      title={extending ? t.title : t.setEnd}
      action={extending ? t.action : t.setEnd}
      disabled={!minutes || !(movesEnd || movesLimit)}
      onSubmit={save}
      onClose={onClose}
    >
      <Field
        label={extending ? t.minutes : t.remaining}
        hint={minutes ? undefined : t.invalid}
        inputMode="numeric"
        value={text}
        onChange={setText}
      />
      {limit === 0 ? (
        <p>{t.newEnd(format.time(end))}</p>
      ) : (
        <div>
          {ends_at && <Checkbox label={t.newEnd(format.time(end))} value={movesEnd} onChange={setMovesEnd} />}
          <Checkbox
            label={t.newLimit(format.duration(newLimit))}
            hint={t.ownLimits}
            value={movesLimit}
            onChange={setMovesLimit}
          />
        </div>
      )}
    </FormDialog>
  );
}

export function FreezeDialog({ onClose }: Props) {
  const t = live.freeze;
  const { id: hunt, document } = useHunt();
  const [manual, setManual] = useState(true);
  async function freeze() {
    const reveal = manual ? 'manual' : 'at_end';
    if ((document?.reveal ?? 'manual') !== reveal) await editHunt(hunt, (latest) => (latest.reveal = reveal));
    await api.POST('/v1/hunts/{hunt}/freeze', { params: { path: { hunt } }, body: {} });
    toast(t.done);
  }
  return (
    <FormDialog title={t.title} action={t.confirm} onSubmit={freeze} onClose={onClose}>
      <p>{t.help}</p>
      <Checkbox label={t.manual} value={manual} onChange={setManual} />
    </FormDialog>
  );
}

export function EndDialog({ playing, onClose }: Props) {
  const t = live.end;
  const { id, frozen, document } = useHunt();
  async function end() {
    await setState(id, 'closed');
    toast(t.done);
  }
  return (
    <FormDialog title={t.title} action={t.confirm} danger={playing > 0} onSubmit={end} onClose={onClose}>
      <p>
        {t.help} {frozen && (document?.reveal === 'at_end' ? t.reveals : t.staysFrozen)}
      </p>
      {playing > 0 && <Callout tone="warn">{t.playing(playing)}</Callout>}
    </FormDialog>
  );
}
