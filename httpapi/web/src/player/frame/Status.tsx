import { timeLeft } from '../../data/phase';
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
  const { hunt, clock } = usePlay();
  const time = timeLeft(hunt, clock, useNow(1000));
  if (!time || !['running', 'paused', 'late'].includes(clock.state)) return null;
  if (time.stopped) return <Timer ms={time.left} label={t.status.paused} />;
  if (clock.state === 'late') return <Timer ms={-time.left} label={t.status.late} urgent />;
  return <Timer ms={time.left} label={t.status.left} urgent={time.left < URGENT_MS} />;
}

function Timer({ ms, label, urgent }: { ms: number; label: string; urgent?: boolean }) {
  return (
    <p className={urgent ? 'stat urgent' : 'stat'} role="timer">
      <strong>{format.clock(ms)}</strong> {label}
    </p>
  );
}
