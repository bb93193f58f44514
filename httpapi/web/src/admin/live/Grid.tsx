import { Ban, Check, Hourglass, Lightbulb, SkipForward, TriangleAlert, X, type LucideIcon } from 'lucide-preact';
import { memo, useState, type KeyboardEvent } from 'preact/compat';
import { parseDuration } from '../../data/time';
import { format } from '../../i18n';
import { live } from '../../i18n/console';
import { Link } from '../../ui/router';
import { useHunt } from '../data';
import { clueCount } from '../teams/divisions';
import { Abbreviated } from '../ui/Abbreviated';
import {
  cellsOf,
  endedAs,
  finishedBeforeEnd,
  heatOf,
  wrongGuesses,
  type Cell,
  type CellState,
  type TeamProgress,
} from './cells';
import './grid.css';
import { shortTime } from './shortTime';

const t = live.grid;

/** With more clues than this, cells are small. */
const MAX_ROOMY = 12;

const icons: Partial<Record<CellState, LucideIcon>> = {
  solved: Check,
  skipped: SkipForward,
  spent: X,
  pending: Hourglass,
  closed: Ban,
};

const moves: Record<string, [number, number]> = {
  ArrowUp: [-1, 0],
  ArrowDown: [1, 0],
  ArrowLeft: [0, -1],
  ArrowRight: [0, 1],
};

export interface Column {
  id: string;
  title: string;
}

interface Props {
  hunt: string;
  teams: TeamProgress[];
  clues: Column[];
  /** The milliseconds after which a clue is slow. Without it, the grid shows no times. */
  threshold?: number;
  /** It must be stable across renders. */
  onSelect: (team: string, clue: string) => void;
}

/** The table of teams by clues. Its cells are one tab stop, and the arrow keys move between them. */
export function Grid({ teams, clues, threshold, onSelect, hunt }: Props) {
  const compact = clues.length > MAX_ROOMY;
  const [active, setActive] = useState({ team: '', column: 0 });
  const activeTeam = teams.some(({ team }) => team === active.team) ? active.team : teams[0]?.team;

  function move(event: KeyboardEvent<HTMLTableSectionElement>) {
    const [cell, step] = [(event.target as Element).closest<HTMLTableCellElement>('td, th'), moves[event.key]];
    if (!cell || !step) return;
    const row = (cell.parentElement as HTMLTableRowElement).sectionRowIndex + step[0];
    const column = cell.cellIndex + step[1] * (document.dir === 'rtl' ? -1 : 1);
    const target = event.currentTarget.rows[row]?.cells[column]?.querySelector<HTMLElement>('a, button');
    if (!target) return;
    event.preventDefault();
    setActive({ team: teams[row]!.team, column });
    target.focus();
  }

  return (
    <div className="stack tight">
      <div className={compact ? 'team-grid compact' : 'team-grid'}>
        <table role="grid" aria-label={t.label} style={{ '--columns': clues.length }}>
          <thead>
            <tr>
              <th scope="col">{t.team}</th>
              {clues.map(({ id, title }) => (
                <th key={id} scope="col" title={title}>
                  <bdi>{title}</bdi>
                </th>
              ))}
            </tr>
          </thead>
          <tbody onKeyDown={move}>
            {teams.map((team) => (
              <TeamRow
                key={team.team}
                tabStop={team.team === activeTeam ? Math.min(active.column, clues.length) : -1}
                {...{ team, clues, threshold, compact, onSelect, hunt }}
              />
            ))}
          </tbody>
        </table>
      </div>
      <Legend
        timed={!!threshold}
        compact={compact}
        occurring={new Set(teams.flatMap((team) => cellsOf(team, clues, threshold).map(({ state }) => state)))}
      />
    </div>
  );
}

interface RowProps extends Omit<Props, 'teams'> {
  team: TeamProgress;
  compact: boolean;
  /** The column that takes the focus, or -1. The team's name is column 0. */
  tabStop: number;
}

const TeamRow = memo(({ team, clues, threshold, compact, tabStop, onSelect, hunt }: RowProps) => {
  const cells = cellsOf(team, clues, threshold);
  const solved = cells.filter(({ state }) => state === 'solved').length;
  const settings = useHunt();
  const total = clueCount(settings, team.division);
  const done = team.done || (team.clock.state === 'over' && finishedBeforeEnd(settings, solved, total));
  const flag = team.status !== 'active' ? t.statuses[team.status] : t.kinds[team.kind];
  return (
    <tr>
      <th scope="row">
        <div className="team-grid-name">
          <Link to={`h/${hunt}/teams/${team.team}`} tabIndex={tabStop === 0 ? 0 : -1} title={team.name}>
            <bdi>{team.name}</bdi>
          </Link>
          <span className="team-grid-facts numeric">
            <TeamState team={{ ...team, done }} threshold={threshold} />
            <span>{t.solvedOf({ n: solved, total })}</span>
            {flag && <span>{flag}</span>}
          </span>
        </div>
      </th>
      {cells.map((cell, i) => {
        const label = `${clues[i]!.title}: ${describe(cell).join(', ')}`;
        return (
          <td key={clues[i]!.id}>
            <button
              type="button"
              className="team-grid-cell"
              data-state={cell.state}
              tabIndex={tabStop === i + 1 ? 0 : -1}
              title={label}
              onClick={() => onSelect(team.team, clues[i]!.id)}
            >
              <Abbreviated label={label}>
                <CellContent {...cell} compact={compact} />
              </Abbreviated>
            </button>
          </td>
        );
      })}
    </tr>
  );
});

const shortDuration = (duration?: string) => shortTime(Math.floor(parseDuration(duration) / 60_000));

function TeamState({ team: { stuck, clock, absent, done }, threshold }: { team: TeamProgress; threshold?: number }) {
  const over = endedAs(useHunt());
  if (absent) return <span>{t.absent}</span>;
  // Without a clock, the finish does not end a team's play, and its state stays as it is.
  if (clock.elapsed || done) return <span>{t.clocks.finished}</span>;
  if (over && clock.state === 'over') return <span>{t[over]}</span>;
  if (!stuck) return <span>{clock.state === 'running' ? t.waitingForClue : t.clocks[clock.state]}</span>;
  if (!threshold) return null;

  const [heat, label] = [heatOf(stuck, threshold), t.stuckFor({ duration: format.duration(parseDuration(stuck)) })];
  return (
    <>
      <span className="team-grid-stuck" data-heat={heat} role="img" aria-label={label} title={label}>
        {heat === 'stuck' && <TriangleAlert />}
        {shortDuration(stuck)}
      </span>
      {clock.state === 'late' && <span>{t.clocks.late}</span>}
    </>
  );
}

function CellContent({ state, progress, compact }: Cell & { compact: boolean }) {
  const Icon = icons[state];
  if (Icon) return <Icon />;
  if (!progress) return null;
  const { hints, open_for } = progress;
  const attempts = wrongGuesses(progress);
  if (compact) return <>{attempts ? Math.min(attempts, 99) : hints ? <Lightbulb /> : null}</>;
  return (
    <>
      {state !== 'untouched' && <strong>{shortDuration(open_for)}</strong>}
      {!!(attempts || hints) && (
        <small>
          {!!attempts && (
            <>
              <X />
              {attempts}
            </>
          )}
          {!!hints && <Lightbulb />}
        </small>
      )}
    </>
  );
}

/** Returns a cell in words: its state, followed by what applies of its time, guesses and hints. */
export function describe({ state, progress }: Cell): string[] {
  const { open_for, hints, exhausted } = progress ?? {};
  const attempts = progress && wrongGuesses(progress);
  return [
    t.states[state],
    progress?.away && progress.state === 'open' && t.away,
    open_for && t.openFor({ duration: format.duration(parseDuration(open_for)) }),
    attempts && t.wrong({ n: attempts }),
    exhausted && t.exhausted,
    hints && t.hints({ n: hints }),
  ].filter((fact): fact is string => !!fact);
}

function Legend({ timed, compact, occurring }: { timed: boolean; compact: boolean; occurring: Set<CellState> }) {
  const heats: CellState[] = timed ? ['fresh', 'slow', 'stuck'] : [];
  const rare: CellState[] = useHunt().occasion === 'lesson' ? ['locked', 'skipped', 'spent'] : ['spent'];
  const all: CellState[] = ['locked', 'untouched', ...heats, 'pending', 'solved', 'skipped', 'spent'];
  const states = all.filter((state) => !rare.includes(state) || occurring.has(state));
  return (
    <ul className="team-grid-legend plain small muted" aria-label={t.legend}>
      {states.map((state) => (
        <li key={state}>
          <span className="team-grid-cell" data-state={state}>
            <CellContent state={state} compact />
          </span>
          {t.states[state]}
        </li>
      ))}
      {compact && <li>{t.numbers}</li>}
    </ul>
  );
}
