import { useState } from 'preact/compat';
import { parseDuration, serverClock } from '../../data/time';
import { format } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { Segmented } from '../../ui/Segmented';
import { useHunt, type Schemas } from '../data';
import { TimeInput } from '../ui';
import { timeOf } from './starts';

const t = text.when;

interface Props {
  /** The clue that is marked as solved. It is absent for an unlock. */
  solves?: string;
  clock?: Schemas['TeamClock'];
  /** The time of a solve that exists, which can only move to an earlier one. */
  solvedAt?: string;
  /** Milliseconds; undefined for now, and NaN while the input is incomplete. */
  value?: number;
  onChange: (at?: number) => void;
}

/** Asks when a solve or an unlock that staff grant has happened. */
export function When({ solves, clock, solvedAt, value, onChange }: Props) {
  const hunt = useHunt();
  const [now] = useState(Math.floor(serverClock.earliest() / 1000) * 1000);
  const deadline = timeOf(clock?.deadline ?? hunt.ends_at);
  const late = solves && solves === hunt.finish_clue ? (value ?? now) - deadline : 0;
  const penalty = deadline === timeOf(hunt.ends_at) ? undefined : hunt.clock?.late_penalty;
  const effect = !penalty ? t.slower : penalty.max && late > parseDuration(penalty.max) ? t.noPlace : t.losesPoints;
  return (
    <>
      {!solvedAt && (
        <div className="stack tight">
          <strong aria-hidden="true">{t.question}</strong>
          <Segmented
            label={t.question}
            options={[
              { value: 'now', label: t.now },
              { value: 'earlier', label: t.earlier },
            ]}
            value={value === undefined ? 'now' : 'earlier'}
            onChange={(when) => onChange(when === 'now' ? undefined : now)}
          />
        </div>
      )}
      {(solvedAt || value !== undefined) && (
        <TimeInput
          label={t.time}
          hint={clock?.starts_at ? `${t.started({ time: format.exactTime(clock.starts_at) })} ${t.help}` : t.help}
          required
          seconds
          initial={solvedAt ? timeOf(solvedAt) : now}
          onChange={onChange}
        />
      )}
      {late > 0 && (
        <div role="status">
          <Callout tone="warn" title={t.late({ duration: format.duration(late) })}>
            {t.deadline({ time: format.time(deadline) })} {effect} {value === undefined && !solvedAt && t.advice}
          </Callout>
        </div>
      )}
    </>
  );
}
