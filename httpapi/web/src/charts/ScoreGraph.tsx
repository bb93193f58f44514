import { useLayoutEffect, useRef, useState } from 'preact/compat';
import type { History } from '../data/model';
import { format, locale, t } from '../i18n';
import './graph.css';
import { assignSlots, spread, ticks, timeTicks } from './scale';

interface Props {
  history: History;
  /** The id of a team whose line stands out. */
  highlight?: string;
}

interface Size {
  width: number;
  height: number;
  /** The font size in pixels. All distances are multiples of it. */
  em: number;
}

/** The scores of the leading teams over time. CSS sets its size; each line ends at its team's name. */
export function ScoreGraph({ history, highlight }: Props) {
  const box = useRef<HTMLDivElement>(null);
  const [size, setSize] = useState<Size>();
  useLayoutEffect(() => {
    const element = box.current!;
    const observer = new ResizeObserver(() => {
      const em = parseFloat(getComputedStyle(element).fontSize);
      setSize({ width: element.clientWidth, height: element.clientHeight, em });
    });
    observer.observe(element);
    return () => observer.disconnect();
  }, []);

  const teams = history.history.filter(({ points }) => points.length > 0);
  return (
    <div ref={box} className="graph" dir="ltr">
      {teams.length === 0 ? (
        <p className="muted">{t.graph.empty}</p>
      ) : (
        size && <Plot teams={teams} highlight={highlight} {...size} />
      )}
    </div>
  );
}

const dayFormat = new Intl.DateTimeFormat(locale, { month: 'short', day: 'numeric' });

function tickLabel(at: number, span: number): string {
  const date = new Date(at);
  const midnight = date.getHours() === 0 && date.getMinutes() === 0;
  return midnight || span > 7 * 86_400_000 ? dayFormat.format(at) : format.time(at, at);
}

function Plot({ teams, highlight, width, height, em }: { teams: History['history']; highlight?: string } & Size) {
  const colors = useRef(new Map<string, number>());
  colors.current = assignSlots(
    teams.map(({ team }) => team),
    colors.current,
  );

  const points = teams.flatMap((team) => team.points);
  const [times, scores] = [points.map(({ at }) => Date.parse(at)), points.map(({ score }) => score)];
  const margin = Math.max((Math.max(...times) - Math.min(...times)) / 30, 1000);
  const [from, to] = [Math.min(...times) - margin, Math.max(...times) + margin];
  const levels = ticks(Math.min(0, ...scores), Math.max(0, ...scores), 5);
  const [low, high] = [levels[0]!, levels.at(-1)!];

  const left = (Math.max(...levels.map((level) => format.number(level).length)) * 0.6 + 0.6) * em;
  const [right, top, bottom] = [width - Math.min(width * 0.34, 11 * em), 0.7 * em, height - 1.7 * em];
  const x = (at: number) => left + ((at - from) / (to - from)) * (right - left);
  const y = (score: number) => bottom - ((score - low) / (high - low)) * (bottom - top);

  const lines = teams
    .map((team) => ({ ...team, end: y(team.points.at(-1)!.score), color: `series-${colors.current.get(team.team)}` }))
    .sort((a, b) => a.end - b.end);
  const labels = spread(
    lines.map(({ end }) => end),
    1.3 * em,
    bottom,
  );
  const emphasis = (team: string) => (team === highlight ? 'highlight' : '');

  return (
    <div role="img" aria-label={t.graph.description({ teams: format.list(teams.map(({ name }) => name)) })}>
      <svg width={width} height={height}>
        {levels.map((level) => (
          <g key={level} className="axis">
            <line x1={left} x2={right} y1={y(level)} y2={y(level)} />
            <text x={left - 0.5 * em} y={y(level)} dy="0.35em" textAnchor="end">
              {format.number(level)}
            </text>
          </g>
        ))}
        {timeTicks(from, to, Math.max(1, Math.floor((right - left) / (5 * em)))).map((at) => (
          <text key={at} className="axis" x={x(at)} y={bottom} dy="1.4em" textAnchor="middle">
            {tickLabel(at, to - from)}
          </text>
        ))}
        {lines
          .map(({ team, points, end, color }, i) => (
            <g key={team} className={`series ${color} ${emphasis(team)}`}>
              <path
                d={`M${left} ${y(0)}${points.map((p) => `H${x(Date.parse(p.at))}V${y(p.score)}`).join('')}H${right}`}
              />
              <path className="leader" d={`M${right} ${end}L${right + 1.1 * em} ${labels[i]}`} />
              <circle cx={right + 1.1 * em} cy={labels[i]} r={0.28 * em} />
            </g>
          ))
          .reverse()}
      </svg>
      {lines.map(({ team, name }, i) => (
        <bdi key={team} className={`graph-label ${emphasis(team)}`} style={{ left: right + 1.7 * em, top: labels[i] }}>
          {name}
        </bdi>
      ))}
    </div>
  );
}
