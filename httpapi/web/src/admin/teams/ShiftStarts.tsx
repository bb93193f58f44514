/** Moves the own starts of the teams that have not played. */

import { useEffect, useRef, useState } from 'preact/compat';
import { format } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { Segmented } from '../../ui/Segmented';
import {
  api,
  ApiError,
  body,
  LONG_TIMEOUT,
  newKey,
  useHunt,
  useNow,
  useQuery,
  withTimeout,
  type Schemas,
} from '../data';
import { Checkbox, FormDialog, NumberInput, toast } from '../ui';
import { MINUTE, shiftFor, startProblem, timeOf, type Move } from './starts';

const t = text.shift;

/** The API's limit, a year. */
const MAX_MINUTES = 366 * 24 * 60;

/** Holds the state of an offer to move the starts. `distance` gets the first start, and returns milliseconds. */
export function useShift(distance: (first: number) => number) {
  const path = { hunt: useHunt().id };
  const query = useQuery(path.hunt, () => body(api.GET('/v1/hunts/{hunt}/starts', { params: { path } })));
  const [wanted, setWanted] = useState(true);
  // The starts are those that were read first, and all attempts have one key, so no team moves twice.
  const original = useRef<Schemas['Starts']>(undefined);
  const [key] = useState(newKey);
  const starts = (original.current ??= query.data);
  const by = starts?.teams ? distance(timeOf(starts.first)) : 0;
  const duration = wanted && by !== 0 ? `${by / 1000}s` : undefined;

  // Some teams may have moved if the outcome is unknown. The dialog is then locked, and only repeats that request.
  const [doubtful, setDoubtful] = useState<{ request: (key: string) => Promise<unknown> }>();
  async function send(request: (key: string) => Promise<unknown>) {
    try {
      await (doubtful?.request ?? request)(key);
    } catch (cause) {
      if (duration && !doubtful && cause instanceof ApiError && cause.transient) setDoubtful({ request });
      throw cause;
    }
  }

  /** Moves the starts, and changes nothing else. */
  const apply = () =>
    send(async (key) => {
      if (!duration) return;
      const params = { path, header: { 'Idempotency-Key': key } };
      const request = { params, body: { by: duration }, ...withTimeout(LONG_TIMEOUT) };
      await api.POST('/v1/hunts/{hunt}/teams:shift', request);
    });
  const loading = !starts && !query.error;
  return { loading, starts, by, duration, wanted, setWanted, locked: !!doubtful, send, apply };
}

export type Shift = ReturnType<typeof useShift>;

function Unread() {
  return <Callout tone="warn">{t.unread}</Callout>;
}

function effect({ starts, by }: Shift): string {
  const first = timeOf(starts!.first);
  return t.effect({ to: format.time(first + by), from: format.time(first) });
}

/** The offer as a checkbox, which is ticked at first. It renders nothing if no start needs to move. */
export function ShiftStarts({ shift }: { shift: Shift }) {
  const { starts, by, wanted, setWanted } = shift;
  if (!starts) return <Unread />;
  if (by === 0) return null;
  return (
    <fieldset className="plain" disabled={shift.locked}>
      <Checkbox
        label={t.offer({ n: starts.teams, duration: format.duration(by), later: by > 0 })}
        hint={effect(shift)}
        value={wanted}
        onChange={setWanted}
      />
    </fieldset>
  );
}

/** Makes the offer after the hunt's start has been changed. It closes by itself if there is none to make. */
export function FollowStartDialog({ move, onClose }: { move: Move; onClose: () => void }) {
  const shift = useShift((first) => shiftFor(move, first));
  const needless = !!shift.starts && shift.by === 0;
  useEffect(() => void (needless && onClose()), [needless]);
  if (shift.loading || needless) return null;
  async function submit() {
    await shift.apply();
    if (shift.wanted && shift.by !== 0) toast(t.done);
  }
  return (
    <FormDialog title={t.followTitle} action={t.confirm} onSubmit={submit} onClose={onClose}>
      <p>{t.followHelp({ time: format.time(move.to) })}</p>
      <ShiftStarts shift={shift} />
    </FormDialog>
  );
}

export function ShiftDialog({ onClose }: { onClose: () => void }) {
  const hunt = useHunt();
  const now = useNow(10_000);
  const [sign, setSign] = useState<'1' | '-1'>('1');
  const [minutes, setMinutes] = useState<number | undefined>(15);
  const shift = useShift(() => Number(sign) * (minutes ?? 0) * MINUTE || 0);
  if (shift.loading) return null;
  const { starts, by } = shift;
  const problem =
    startProblem(timeOf(starts?.first) + by, hunt, now) ?? startProblem(timeOf(starts?.last) + by, hunt, now);
  async function submit() {
    await shift.apply();
    toast(t.done);
  }
  return (
    <FormDialog title={t.title} action={t.action} disabled={by === 0} onSubmit={submit} onClose={onClose}>
      {starts ? <p>{starts.teams > 0 ? t.help({ n: starts.teams }) : t.none}</p> : <Unread />}
      {!!starts?.teams && (
        <fieldset className="plain stack" disabled={shift.locked}>
          <Segmented
            label={text.adjust.direction}
            options={[
              { value: '1', label: t.later },
              { value: '-1', label: t.earlier },
            ]}
            value={sign}
            onChange={setSign}
          />
          <NumberInput
            label={t.minutes}
            hint={by === 0 ? undefined : effect(shift)}
            required
            min={1}
            max={MAX_MINUTES}
            initial={minutes}
            onChange={setMinutes}
          />
        </fieldset>
      )}
      {problem && <Callout tone="warn">{text.startProblems[problem].help}</Callout>}
    </FormDialog>
  );
}
