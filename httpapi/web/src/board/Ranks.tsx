import { ChevronLeft, ChevronRight, Flag, Pause, Play, Users } from 'lucide-preact';
import { useEffect, useLayoutEffect, useRef, useState, type ReactNode } from 'preact/compat';
import { divisionTitle } from '../data/divisions';
import type { Hunt, Leaderboard, Row } from '../data/model';
import { hasScored, shownSolves } from '../data/standing';
import { format, t } from '../i18n';
import { IconButton } from '../ui/Button';
import { Empty } from '../ui/Empty';
import { timesOf } from '../ui/times';
import { PAGE_SIZE, pagesInCycle } from './pages';

/** Milliseconds for which a page is shown. The leaders get twice as long. */
const PAGE_TIME = 8000;

interface Props {
  hunt: Hunt;
  board?: Leaderboard;
  division: string;
  category: string;
  /** The server's reason for not sending the leaderboard. */
  rejection?: string;
  /** Controls that share the line of the pager. */
  children: ReactNode;
}

/** One page of the leaderboard. On a large screen the pages turn by themselves. */
export function Ranks({ hunt, board, division, category, rejection, children }: Props) {
  const rows = board?.leaderboard ?? [];
  const pages = Math.max(1, Math.ceil(rows.length / PAGE_SIZE));
  const [wanted, setPage] = useState(0);
  const [cycling, setCycling] = useState(() => matchMedia('(min-width: 60rem)').matches);
  const page = Math.min(wanted, pages - 1);
  const cycle = pagesInCycle(rows);
  useEffect(() => setPage(0), [division, category]);
  useEffect(() => {
    if (!cycling || pages === 1) return;
    const timer = setTimeout(setPage, page === 0 ? 2 * PAGE_TIME : PAGE_TIME, page + 1 < cycle ? page + 1 : 0);
    return () => clearTimeout(timer);
  }, [cycling, page, pages, cycle]);

  const first = page * PAGE_SIZE;
  const shown = rows.slice(first, first + PAGE_SIZE);
  const alone = rows.length === 1 && !division && !category;
  const best = Math.max(1, ...rows.map(({ score, status }) => (status ? 0 : score)));
  return (
    <section className="screen-ranks" aria-label={t.bigScreen.ranks}>
      <div className="screen-controls row wrap">
        {children}
        {pages > 1 && (
          <div className="screen-pager row">
            <span className="muted numeric">
              {t.bigScreen.range({
                first: first + 1,
                last: first + shown.length,
                total: rows.length,
                more: !!board?.next_page_token,
              })}
            </span>
            <IconButton
              variant="quiet"
              className="directional"
              icon={ChevronLeft}
              label={t.bigScreen.previous}
              onClick={() => setPage((page + pages - 1) % pages)}
            />
            <IconButton
              variant="quiet"
              icon={cycling ? Pause : Play}
              label={cycling ? t.bigScreen.stopPaging : t.bigScreen.startPaging}
              onClick={() => setCycling(!cycling)}
            />
            <IconButton
              variant="quiet"
              className="directional"
              icon={ChevronRight}
              label={t.bigScreen.next}
              onClick={() => setPage((page + 1) % pages)}
            />
          </div>
        )}
      </div>
      {rejection || (board && rows.length === 0) ? (
        <Empty icon={Users} title={rejection ?? t.bigScreen.noTeams} />
      ) : (
        <ol key={`${division} ${category} ${page}`} className="ranks plain">
          {shown.map((row, position) => (
            <Line key={row.team} {...{ hunt, row, position, best, alone }} showDivision={!division} />
          ))}
        </ol>
      )}
    </section>
  );
}

interface LineProps {
  hunt: Hunt;
  row: Row;
  position: number;
  /** The highest score, which fills the bar. */
  best: number;
  /** The hunt has no other team, so a rank would mean nothing. */
  alone: boolean;
  showDivision: boolean;
}

function Line({ hunt, row, position, best, alone, showDivision }: LineProps) {
  const item = useRef<HTMLLIElement>(null);
  const before = useRef<{ top: number; score: number }>(undefined);
  // CSS transitions would not survive Preact moving the element.
  useLayoutEffect(() => {
    const [element, was] = [item.current!, before.current];
    before.current = { top: element.offsetTop, score: row.score };
    if (matchMedia('(prefers-reduced-motion: reduce)').matches) return;
    const timing = { duration: 900, easing: 'cubic-bezier(0.3, 0, 0.1, 1)' };
    if (!was) {
      element.animate(
        { opacity: [0, 1], translate: ['0 1rem', '0 0'] },
        { ...timing, delay: 35 * position, fill: 'backwards' },
      );
    } else if (was.top !== element.offsetTop) {
      const zIndex = was.top > element.offsetTop ? 2 : 1;
      element.animate({ translate: [`0 ${was.top - element.offsetTop}px`, '0 0'], zIndex: [zIndex, zIndex] }, timing);
    }
    if (was && row.score > was.score) {
      element.animate({ outlineColor: ['var(--accent-fill)', 'var(--accent-fill)', 'transparent'] }, 3000);
    }
  }, [position, row.score]);

  const started = hasScored(row);
  const rank = started ? row.rank : undefined;
  const [time] = rank ? timesOf(hunt, row) : [];
  return (
    <li ref={item} className={started ? '' : 'unstarted'}>
      {!row.status && <span className="rank-bar" style={{ inlineSize: `${(100 * Math.max(0, row.score)) / best}%` }} />}
      {!alone && (
        <span className={`stone numeric ${rank && rank <= 3 ? `medal-${rank}` : 'tone-neutral'}`}>
          {rank ? format.number(rank) : '–'}
        </span>
      )}
      <bdi className="rank-name">{row.name}</bdi>
      <span className="rank-details muted numeric">
        <span className="row">
          {showDivision && row.division && <bdi className="rank-division">{divisionTitle(hunt, row.division)}</bdi>}
          {row.finished_at && <Flag role="img" aria-label={t.bigScreen.finished} />}
          {row.status ? t.bigScreen.statuses[row.status] : t.bigScreen.solves({ n: shownSolves(hunt, row) })}
        </span>
        {time && <span>{t.leaderboard.times[time[0]]({ time: time[1] })}</span>}
      </span>
      <strong className="rank-score numeric">
        <span aria-hidden="true">{format.number(row.score)}</span>
        <span className="visually-hidden">{t.common.points({ n: row.score })}</span>
      </strong>
    </li>
  );
}
