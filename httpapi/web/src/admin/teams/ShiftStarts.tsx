/** Moves the own starts of the teams that have not played. */

import { useEffect, useRef, useState } from 'preact/compat';
import { format } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { Segmented } from '../../ui/Segmented';
import { api, body, newKey, useHunt, useNow, useQuery, type Schemas } from '../data';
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
  // The starts are those that were read first, and every request keeps its key. So a dialog that fails halfway can be
  // sent again, also with other values, and no team moves twice.
  const original = useRef<Schemas['Starts']>(undefined);
  const requests = useRef<{ key: string; by: number }[]>([]);
  const starts = (original.current ??= query.data);
  const by = starts?.teams ? distance(timeOf(starts.first)) : 0;

  async function apply() {
    const rest = requests.current.reduce((left, request) => left - request.by, wanted ? by : 0);
    if (rest !== 0) requests.current.push({ key: newKey(), by: rest });
    for (const { key, by } of requests.current) {
      const params = { path, header: { 'Idempotency-Key': key } };
      await api.POST('/v1/hunts/{hunt}/teams:shift', { params, body: { by: `${by / 1000}s` } });
    }
  }
  const isDue = () => (wanted && by !== 0) || requests.current.length > 0;
  return { loading: !starts && !query.error, starts, by, wanted, setWanted, isDue, apply };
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
    <Checkbox
      label={t.offer({ n: starts.teams, duration: format.duration(by), later: by > 0 })}
      hint={effect(shift)}
      value={wanted}
      onChange={setWanted}
    />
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
        <>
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
        </>
      )}
      {problem && <Callout tone="warn">{text.startProblems[problem].help}</Callout>}
    </FormDialog>
  );
}
