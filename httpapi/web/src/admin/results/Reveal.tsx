import { ChevronLeft, ChevronRight, Megaphone, X } from 'lucide-preact';
import { createPortal, useEffect, useLayoutEffect, useRef, useState, type KeyboardEvent } from 'preact/compat';
import type { Row } from '../../data/model';
import { t as common, format } from '../../i18n';
import { results, inSentence } from '../../i18n/console';
import { useBrand } from '../../ui/Brand';
import { Button, IconButton } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Mark } from '../../ui/Mark';
import { useHunt } from '../data';
import { Place } from './Place';
import { showTime, timeCriteria, type Rules } from './places';
import './reveal.css';
import { move, pageStart, stepsOf } from './steps';

const t = results.reveal;
const PAGE_SIZE = 10;
/** The opening names at most this many teams without a place. */
const MAX_UNPLACED = 6;

/** Presenters' remote controls send PageDown and PageUp. */
const keys: Record<string, number> = {
  ArrowRight: 1,
  ArrowDown: 1,
  PageDown: 1,
  ArrowLeft: -1,
  ArrowUp: -1,
  PageUp: -1,
};

type Placed = Row & { rank: number };

interface Props {
  title: string;
  division: string;
  /** The final standings, which must not change during the reveal. */
  standings: Row[];
  rules: Rules;
  /** Ends the freeze. It is absent if the leaderboard is not frozen. */
  publish?: { run: () => void; busy: boolean; error?: string };
  onClose: () => void;
}

/** Shows the places from last to first, on the whole screen. A place is not in the page until it is shown. */
export function Reveal({ title, division, standings, rules, publish, onClose }: Props) {
  useBrand(useHunt().brand);
  const rows = standings.filter((row): row is Placed => !!row.rank);
  const unplaced = standings.flatMap(({ name, status }) =>
    status ? t.unplaced({ team: name, status: inSentence(results.statuses[status].label) }) : [],
  );
  const alone = standings.length === 1 && !division; // a place would mean nothing
  const ref = useRef<HTMLDialogElement>(null);
  const [steps] = useState(() => stepsOf(rows));
  const [step, setStep] = useState(0);
  // The step that follows the opening. The places below it appear in the list without a step of their own.
  const [begin, setBegin] = useState(1);
  const go = (by: number) => setStep((step) => move(step, by, begin, steps.length));
  const revealed = steps.slice(0, step).flat().length;
  const first = pageStart(rows.length, revealed, PAGE_SIZE);
  const [latest = [], done] = [steps[step - 1], step === steps.length];

  useLayoutEffect(() => {
    const dialog = ref.current!;
    dialog.showModal();
    dialog.focus();
    return () => dialog.close();
  }, []);
  // A button that is removed loses the focus, and the keys would no longer arrive.
  useEffect(() => void (ref.current?.contains(document.activeElement) || ref.current?.focus()));

  function onKeyDown(event: KeyboardEvent) {
    const choosing = event.target instanceof HTMLSelectElement;
    if (choosing && (event.key === 'ArrowUp' || event.key === 'ArrowDown')) return;
    const advances = (choosing || event.target === ref.current) && (event.key === ' ' || event.key === 'Enter');
    const by = advances ? 1 : keys[event.key];
    if (!by) return;
    event.preventDefault();
    if (!event.repeat) go(by); // a key that is held must not give the winner away
  }

  return createPortal(
    <dialog ref={ref} className="reveal brand" aria-label={t.title} tabIndex={-1} {...{ onClose, onKeyDown }}>
      <header className="row">
        <Mark />
        <h1 className="grow" dir="auto">
          {division ? `${title} · ${division}` : title}
        </h1>
        <IconButton variant="quiet" icon={X} label={common.common.close} onClick={onClose} />
      </header>
      <div className="reveal-stage" onClick={() => go(1)}>
        <div className="reveal-latest" role="status">
          {latest[0] ? (
            <Spotlight key={step} rows={latest} rules={rules} alone={alone} />
          ) : (
            <div>
              <p className="reveal-name">{t.opening}</p>
              <p className="muted">{t.howTo}</p>
              {unplaced.length > 0 && (
                <p className="muted">
                  {t.withoutPlace({ teams: unplaced.slice(0, MAX_UNPLACED).join(', ') })}{' '}
                  {unplaced.length > MAX_UNPLACED && t.others({ n: unplaced.length - MAX_UNPLACED })}
                </p>
              )}
            </div>
          )}
        </div>
        <ol className="reveal-list plain" aria-label={t.places}>
          {rows.slice(first, first + PAGE_SIZE).map((row, i) =>
            first + i < rows.length - revealed ? (
              <li key={first + i} className="concealed" aria-hidden="true" />
            ) : (
              <li key={first + i} className={latest.includes(row) ? 'latest' : undefined}>
                {!alone && <Place rank={row.rank} />}
                <bdi>{row.name}</bdi>
                <strong className="numeric">{format.number(row.score)}</strong>
              </li>
            ),
          )}
        </ol>
      </div>
      <footer className="row wrap">
        {step > 0 && (
          <IconButton
            variant="quiet"
            className="directional"
            icon={ChevronLeft}
            label={t.back}
            onClick={() => go(-1)}
          />
        )}
        <div className="grow">
          <Alert>{publish?.error}</Alert>
        </div>
        {step === 0 && steps.length > 1 && (
          <label className="row reveal-begin">
            {t.begin}
            <select className="input" value={begin} onChange={(event) => setBegin(Number(event.currentTarget.value))}>
              {steps
                .map(([row], i) => (
                  <option key={i} value={i + 1}>
                    {t.place({ rank: row!.rank, tied: false })}
                  </option>
                ))
                .reverse()}
            </select>
          </label>
        )}
        {!done && (
          <Button variant="quiet" onClick={() => go(1)}>
            {t.next} <ChevronRight className="directional" />
          </Button>
        )}
        {done && publish && (
          <Button variant="primary" icon={Megaphone} busy={publish.busy} onClick={publish.run}>
            {results.publish.action}
          </Button>
        )}
        {done && !publish && <p className="muted">{t.isPublic}</p>}
      </footer>
    </dialog>,
    document.body,
  );
}

/** Names at most this many tied teams. The list has the others. */
const MAX_NAMES = 3;

function Spotlight({ rows, rules, alone }: { rows: Placed[]; rules: Rules; alone: boolean }) {
  const { rank, score } = rows[0]!;
  const [by] = timeCriteria(rules);
  const time = by && showTime(by, rows[0]!, rules);
  return (
    <div className={rank === 1 ? 'winner' : undefined}>
      {!alone && <Place rank={rank} />}
      {!alone && <p className="eyebrow muted">{t.place({ rank, tied: rows.length > 1 })}</p>}
      {rows.slice(0, MAX_NAMES).map(({ team, name }) => (
        <p key={team} className={rows.length > 1 ? 'reveal-name tied' : 'reveal-name'} dir="auto">
          {name}
        </p>
      ))}
      {rows.length > MAX_NAMES && <p className="muted">{t.others({ n: rows.length - MAX_NAMES })}</p>}
      <p className="reveal-score numeric">
        {common.common.points({ n: score })}
        {time && ` · ${time}`}
      </p>
    </div>
  );
}
