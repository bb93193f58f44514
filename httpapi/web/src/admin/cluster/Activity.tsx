import { useLayoutEffect, useRef, useState } from 'preact/compat';
import { ticks, timeTicks } from '../../charts/scale';
import type { Schemas } from '../../data/model';
import { format } from '../../i18n';
import { cluster as text } from '../../i18n/console';
import { Panel } from '../ui';
import { eventStyles, EventSymbol } from './EventList';
import { describe, marksOf, ROWS, type Mark } from './events';

/** A step of the demo, by the name that its terminal prints. */
type Step = { name: string; at: number };
type History = Schemas['ClusterHistory'] & { steps: Step[] };
type Point = Schemas['HistoryPoint'] & { at: number };

// Times are in milliseconds.
const SECOND = 1000;
/** The charts of a cluster that has just started cover this time. They then grow with the history. */
const MIN_SPAN = 60_000;
/** The newest point is up to this old, because the controller's leader waits for a silent node. */
const MAX_DELAY = 8000;

// Distances are in pixels.
const AXIS_WIDTH = 48;
const ROW_HEIGHT = 22;
/** The room for a mark with a count. */
const MARK_WIDTH = 42;

interface Props {
  history?: History;
  /** The cluster's time. */
  now: string;
  name: (id: string) => string;
}

/** The guesses per second and their latency over the last minutes, with marks for the events. */
export function Activity({ history, now, name }: Props) {
  const box = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(entry!.contentRect.width));
    observer.observe(box.current!);
    return () => observer.disconnect();
  }, []);

  return (
    <Panel title={text.activity.title} className="cluster-activity">
      <div ref={box} className="activity" dir="ltr">
        {width > 0 && <Charts {...{ history, now, name, width }} />}
      </div>
    </Panel>
  );
}

/** The horizontal axis, which the marks and both charts share. */
interface TimeAxis {
  from: number;
  to: number;
  width: number;
  x: (at: number) => number;
}

function timeAxis(points: Point[], now: number, width: number): TimeAxis {
  const to = Math.max(points.at(-1)?.at ?? 0, now - MAX_DELAY) + SECOND;
  const from = Math.min(points[0]?.at ?? to, to - MIN_SPAN);
  return { from, to, width, x: (at) => AXIS_WIDTH + ((at - from) / (to - from)) * (width - AXIS_WIDTH) };
}

function Charts({ history, now, name, width }: Props & { width: number }) {
  const words = text.activity;
  const points = (history?.points ?? []).map((point) => ({ ...point, at: Date.parse(point.time) }));
  const axis = timeAxis(points, Date.parse(now), width);
  const timePerPixel = (axis.to - axis.from) / (width - AXIS_WIDTH);
  const marks = marksOf(history?.events ?? [], MARK_WIDTH * timePerPixel);

  // The figures in the headings are those of the second under the pointer, or else of the newest.
  const [pointer, setPointer] = useState<number>();
  const pointedAt = pointer === undefined ? undefined : axis.from + (pointer - AXIS_WIDTH) * timePerPixel;
  const pointed = points.find(({ at }) => pointedAt !== undefined && at <= pointedAt && pointedAt < at + SECOND);
  const newest = points.find(({ at }) => at >= axis.to - SECOND);
  const shown = pointed ?? newest;
  const follow = ({ clientX, currentTarget }: PointerEvent) =>
    setPointer(clientX - (currentTarget as Element).getBoundingClientRect().left);

  const hasFailures = points.some(({ failed_per_second }) => failed_per_second > 0);
  const frame = { axis, points, marks, pointed };
  return (
    <>
      <div onPointerMove={follow} onPointerDown={follow} onPointerLeave={() => setPointer(undefined)}>
        <div className="activity-heading">
          <Figure series="guesses" label={words.guesses} value={shown && format.number(shown.guesses_per_second)} />
          {hasFailures && (
            <Figure series="failed" label={words.failed} value={shown && format.number(shown.failed_per_second)} />
          )}
          {pointed && <time className="muted numeric">{format.exactTime(pointed.at)}</time>}
        </div>
        <Marks {...{ marks, axis, name }} />
        <GuessChart {...frame} />
        {!!history?.steps.length && <Steps steps={history.steps} axis={axis} />}
        <div className="activity-heading">
          <Figure series="median" label={words.median} value={latency(shown?.median_ms)} />
          <Figure series="p99" label={words.p99} value={latency(shown?.p99_ms)} />
        </div>
        <LatencyChart {...frame} />
        <div className="activity-times muted numeric" aria-hidden>
          {timeTicks(axis.from, axis.to - 30 * timePerPixel, Math.max(2, Math.floor(width / 110))).map((at) => (
            <span key={at} style={{ left: axis.x(at) }}>
              {format.time(at, at)}
            </span>
          ))}
        </div>
      </div>
      <Legend marks={marks} incomplete={points.some(({ unreported_nodes }) => unreported_nodes)} />
      {history && !newest && <p className="muted small">{words.interrupted}</p>}
    </>
  );
}

/** Writes a latency with two significant digits, which is all that the server's histogram gives. */
function latency(ms?: number): string | undefined {
  if (ms === undefined) return undefined;
  const rounded = Number(ms.toPrecision(2));
  return rounded < SECOND
    ? text.milliseconds({ n: format.number(rounded) })
    : text.seconds({ n: format.number(rounded / SECOND) });
}

/** The name and the color of a line, and its value. */
function Figure({ series, label, value = '–' }: { series: string; label: string; value?: string }) {
  return (
    <span className={`activity-figure ${series}`}>
      {label} <b className="numeric">{value}</b>
    </span>
  );
}

/** The list of events has the same as text, so the marks are hidden from screen readers. */
function Marks({ marks, axis, name }: { marks: Mark[]; axis: TimeAxis; name: Props['name'] }) {
  const rows = [...new Set(marks.map(({ row }) => row))];
  const explain = ({ events }: Mark) =>
    describe(events, name)
      .map(({ at, message }) => `${format.exactTime(at)}  ${message}`)
      .join('\n');
  return (
    <div className="activity-marks" style={{ height: rows.length * ROW_HEIGHT }} aria-hidden>
      {marks.map((mark) => {
        const at = { left: axis.x(mark.at), top: rows.indexOf(mark.row) * ROW_HEIGHT };
        return (
          <span
            key={`${mark.row} ${mark.at}`}
            className={`tone-${eventStyles[mark.kind].tone}`}
            style={at}
            title={explain(mark)}
          >
            <EventSymbol kind={mark.kind} count={mark.events.filter(({ kind }) => kind === mark.kind).length} />
          </span>
        );
      })}
    </div>
  );
}

/** A step may last two seconds, so the names alternate between rows. */
function Steps({ steps, axis }: { steps: Step[]; axis: TimeAxis }) {
  return (
    <ol className="activity-steps plain small" lang="en">
      {steps.map(({ name, at }) => (
        <li key={at} hidden={at < axis.from || at > axis.to} style={{ left: axis.x(at) }}>
          {name}
        </li>
      ))}
    </ol>
  );
}

function Legend({ marks, incomplete }: { marks: Mark[]; incomplete: boolean }) {
  const kinds = ROWS.flat().filter((kind) => marks.some((mark) => mark.kind === kind));
  if (kinds.length === 0 && !incomplete) return null;
  return (
    <ul className="plain cluster-legend">
      {kinds.map((kind) => (
        <li key={kind}>
          <EventSymbol kind={kind} />
          {text.activity.kinds[kind]}
        </li>
      ))}
      {incomplete && (
        <li>
          <i className="activity-incomplete" />
          {text.activity.incomplete}
        </li>
      )}
    </ul>
  );
}

interface ChartProps {
  axis: TimeAxis;
  points: Point[];
  marks: Mark[];
  pointed?: Point;
}

function GuessChart(props: ChartProps) {
  const most = Math.max(0, ...props.points.flatMap((point) => [point.guesses_per_second, point.failed_per_second]));
  const levels = ticks(0, Math.max(most, 2), 3);
  return (
    <Chart
      {...props}
      label={text.activity.guessesLabel({ most })}
      height={104}
      levels={levels}
      share={(value) => value / levels.at(-1)!}
      write={format.number}
      lines={[
        { series: 'guesses', filled: true, read: (point) => point.guesses_per_second },
        { series: 'failed', filled: true, read: (point) => point.failed_per_second || undefined },
      ]}
    />
  );
}

/** Its scale is logarithmic. One second of an election would otherwise flatten all others. */
function LatencyChart(props: ChartProps) {
  const all = props.points.flatMap(({ median_ms, p99_ms }) => [median_ms ?? [], p99_ms ?? []].flat());
  const lowest = all.length > 0 ? Math.floor(Math.log10(Math.min(...all))) : 0;
  const highest = Math.max(lowest + 2, Math.ceil(Math.log10(Math.max(1, ...all))));
  return (
    <Chart
      {...props}
      label={text.activity.latencyLabel({ most: latency(Math.max(0, ...all))! })}
      height={88}
      levels={Array.from({ length: highest - lowest + 1 }, (_, i) => 10 ** (lowest + i))}
      share={(value) => (Math.log10(value) - lowest) / (highest - lowest)}
      write={(value) => latency(value)!}
      lines={[
        { series: 'p99', read: (point) => point.p99_ms },
        { series: 'median', read: (point) => point.median_ms },
      ]}
    />
  );
}

interface Line {
  series: string;
  filled?: boolean;
  /** The line is interrupted where this returns undefined. */
  read: (point: Point) => number | undefined;
}

interface Scale {
  label: string;
  height: number;
  /** The values that get a horizontal line, and how they are written. */
  levels: number[];
  write: (value: number) => string;
  /** Returns the height of a value, from 0 to 1. */
  share: (value: number) => number;
  lines: Line[];
}

function Chart({ axis, points, marks, pointed, label, height, levels, write, share, lines }: ChartProps & Scale) {
  const y = (value: number) => height * (1 - share(value));
  const middle = ({ at }: Point) => axis.x(at + SECOND / 2);
  const trace = (run: Point[], { read }: Line) =>
    run.map((point) => `${middle(point).toFixed(1)} ${y(read(point)!).toFixed(1)}`).join('L');
  const area = (run: Point[], line: Line) =>
    `M${axis.x(run[0]!.at)} ${height}L${trace(run, line)}L${axis.x(run.at(-1)!.at + SECOND)} ${height}Z`;

  return (
    <svg className="activity-chart" width={axis.width} height={height} role="img" aria-label={label}>
      {runsOf(points, (point) => point.unreported_nodes).map((run) => (
        <rect
          key={run[0]!.at}
          className="activity-incomplete"
          x={axis.x(run[0]!.at)}
          width={axis.x(run.at(-1)!.at + SECOND) - axis.x(run[0]!.at)}
          height={height}
        />
      ))}
      {levels.map((level) => (
        <g key={level} className="axis">
          <line x1={AXIS_WIDTH} x2={axis.width} y1={y(level)} y2={y(level)} />
          <text x={AXIS_WIDTH - 6} y={y(level)} dy="0.35em" text-anchor="end">
            {write(level)}
          </text>
        </g>
      ))}
      {marks.map(({ row, at, kind }) => (
        <path key={`${row} ${at}`} className={`mark tone-${eventStyles[kind].tone}`} d={`M${axis.x(at)} 0v${height}`} />
      ))}
      {lines.map((line) => {
        const runs = runsOf(points, line.read);
        return (
          <g key={line.series} className={line.series}>
            {line.filled && <path className="area" d={runs.map((run) => area(run, line)).join('')} />}
            {/* The segment of length 0 draws a dot for a second without neighbors. */}
            <path className="line" d={runs.map((run) => `M${trace(run, line)}h0`).join('')} />
          </g>
        );
      })}
      {pointed && <path className="pointer" d={`M${middle(pointed)} 0v${height}`} />}
    </svg>
  );
}

/** Returns the runs of consecutive seconds that have a value. */
function runsOf(points: Point[], read: Line['read']): Point[][] {
  const runs: Point[][] = [];
  for (const point of points.filter((point) => read(point) !== undefined)) {
    if (runs.at(-1)?.at(-1)!.at === point.at - SECOND) runs.at(-1)!.push(point);
    else runs.push([point]);
  }
  return runs;
}
