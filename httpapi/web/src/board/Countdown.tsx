import { useNow } from '../data/live';
import type { Hunt } from '../data/model';
import { phaseOf } from '../data/phase';
import { format, t } from '../i18n';

/** The time that is left is emphasized from here on, in milliseconds. */
const FINAL_MINUTES = 5 * 60_000;

/** The time until the hunt starts or ends, or its phase in words if no clock runs. Teams may share an earlier deadline. */
export function Countdown({ hunt, deadline }: { hunt: Hunt; deadline?: string }) {
  const now = useNow();
  const phase = phaseOf(hunt, now);
  if (phase === 'paused' && hunt.ends_at) {
    return (
      <p className="screen-clock">
        <span className="eyebrow muted">{t.banner.stillEnds({ time: format.time(hunt.ends_at) })}</span>
        <span className="screen-phase paused">{t.phase.paused}</span>
      </p>
    );
  }

  const target = phase === 'upcoming' ? hunt.starts_at : phase === 'running' ? (deadline ?? hunt.ends_at) : undefined;
  if (!target) return <p className={`screen-phase ${phase}`}>{t.phase[phase]}</p>;
  const left = Math.max(Date.parse(target) - now, 0);
  return (
    <p className="screen-clock" role="timer">
      <span className="eyebrow muted">{phase === 'upcoming' ? t.bigScreen.startsIn : t.bigScreen.timeLeft}</span>
      <span className={`numeric ${left <= FINAL_MINUTES ? 'urgent' : ''}`}>{format.clock(left)}</span>
    </p>
  );
}
