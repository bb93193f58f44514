import { Trophy } from 'lucide-preact';
import { useEffect, useMemo, useState } from 'preact/compat';
import { api, body } from '../data/api';
import { useNow } from '../data/live';
import type { Hunt } from '../data/model';
import { huntPath, prefix } from '../data/page';
import { phaseOf, type Phase } from '../data/phase';
import { format, t } from '../i18n';
import { Button } from '../ui/Button';
import { Alert, Chip, type Tone } from '../ui/Callout';
import { Mark } from '../ui/Mark';
import { CodeForm } from './CodeForm';
import './home.css';
import { summary } from './summary';

/** The phases in the order in which hunts are listed. Drafts are left out. */
const phases: [Phase, Tone][] = [
  ['running', 'good'],
  ['paused', 'warn'],
  ['upcoming', 'info'],
  ['over', 'neutral'],
];

export function Home() {
  const now = useNow(10_000);
  const [list, setList] = useState<{ hunts: Hunt[]; next?: string }>();
  const [status, setStatus] = useState<'loading' | 'loaded' | 'failed'>('loading');

  async function loadMore() {
    setStatus('loading');
    try {
      const page = await body(api.GET('/v1/hunts', { params: { query: { page_token: list?.next } } }));
      setList({ hunts: [...(list?.hunts ?? []), ...page.hunts], next: page.next_page_token });
      setStatus('loaded');
    } catch {
      setStatus('failed');
    }
  }
  useEffect(() => void loadMore(), []);

  const cards = phases.flatMap(([phase, tone]) =>
    (list?.hunts ?? [])
      .filter((hunt) => phaseOf(hunt, now) === phase)
      .map((hunt) => <HuntCard key={hunt.id} {...{ hunt, phase, tone, now }} />),
  );
  return (
    <div className="home">
      <header className="brand">
        <Mark size={72} className="stacking" />
        <h1>{t.common.product}</h1>
        <p className="muted">{t.home.tagline}</p>
      </header>
      <main className="stack loose">
        <CodeForm />
        {cards.length > 0 && <ul className="hunts plain">{cards}</ul>}
        {status === 'failed' && <Alert>{t.home.unreachable}</Alert>}
        {(status === 'failed' || list?.next) && (
          <Button busy={status === 'loading'} onClick={loadMore}>
            {status === 'failed' ? t.home.retry : t.home.more}
          </Button>
        )}
      </main>
      <footer className="small">
        <a href={`${prefix}/admin`}>{t.home.console}</a>
        <a href={`${prefix}/docs`}>{t.home.api}</a>
      </footer>
    </div>
  );
}

function HuntCard({ hunt, phase, tone, now }: { hunt: Hunt; phase: Phase; tone: Tone; now: number }) {
  const time = phase === 'upcoming' ? hunt.starts_at : phase === 'running' ? hunt.ends_at : undefined;
  const description = useMemo(() => summary(hunt.description ?? ''), [hunt.description]);
  const titleId = `hunt-${hunt.id}`;
  return (
    <li className="card stack">
      <div className="row wrap small muted">
        <Chip tone={tone}>{t.phase[phase]}</Chip>
        {time && (phase === 'upcoming' ? t.home.starts : t.home.ends)({ time: format.time(time, now) })}
      </div>
      <div className="stack tight grow">
        <h2 id={titleId} dir="auto">
          {hunt.title}
        </h2>
        <p className="muted hunt-summary" dir="auto">
          {description}
        </p>
      </div>
      <div className="row">
        <a
          className={`button grow ${phase === 'over' ? 'secondary' : 'primary'}`}
          href={huntPath(hunt.id)}
          aria-describedby={titleId}
        >
          {phase === 'over' ? t.home.open : t.home.play}
        </a>
        {hunt.leaderboard !== 'none' && (
          <a className="button secondary" href={`${huntPath(hunt.id)}/board`} aria-describedby={titleId}>
            <Trophy />
            {t.home.board}
          </a>
        )}
      </div>
    </li>
  );
}
