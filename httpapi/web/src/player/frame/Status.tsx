import { parseDuration } from '../../data/time';
import { format, t } from '../../i18n';
import { useNow } from '../data';
import { standing, usePlay } from '../usePlay';

const URGENT_MS = 5 * 60_000;

export function Score() {
  const { hunt, team } = usePlay();
  if (team.verdicts_withheld) return <p className="stat score" />; // it keeps the other parts of the bar in place
  const { value, unit } = standing(hunt, team);
  return (
    <p className="stat score">
      <span className="visually-hidden">{t.status.score} </span>
      {/* A new key restarts the animation. */}
      <strong key={value}>{value}</strong> {unit}
    </p>
  );
}

export function TimeLeft() {
  const { clock } = usePlay();
  const now = useNow(1000);
  const left = Date.parse(clock.deadline ?? '') - now;
  if (clock.state === 'paused' && clock.remaining)
    return <Timer ms={parseDuration(clock.remaining)} label={t.status.paused} />;
  if (!clock.deadline) return null;
  if (clock.state === 'late') return <Timer ms={-left} label={t.status.late} urgent />;
  return clock.state === 'running' && <Timer ms={left} label={t.status.left} urgent={left < URGENT_MS} />;
}

function Timer({ ms, label, urgent }: { ms: number; label: string; urgent?: boolean }) {
  return (
    <p className={urgent ? 'stat urgent' : 'stat'} role="timer">
      <strong>{format.clock(ms)}</strong> {label}
    </p>
  );
}
