import { graphlib, layout } from '@dagrejs/dagre';
import { Layers, Minus, Plus, Workflow } from 'lucide-preact';
import { memo, useLayoutEffect, useMemo, useRef, useState } from 'preact/compat';
import { t } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { IconButton } from '../../../ui/Button';
import { Empty } from '../../../ui/Empty';
import { inForce } from '../../data/inForce';
import { describe, titles } from '../conditions';
import { Messages, ProblemIcon } from '../forms/problems';
import { unlockGraph, type GraphEdge, type GraphNode } from '../graph';
import type { JsonObject } from '../json';
import type { ViewProps } from '../view';

/** A pane narrower than this, in pixels, has the graph from top to bottom. */
const WIDE = 700;
const MIN_FIT = 0.7;
const ZOOM_STEP = 1.25;

type Position = { x: number; y: number };

/** Lays the graph out in the order of play: downward if `tall`, and otherwise from left to right. */
function arrange(nodes: GraphNode[], edges: GraphEdge[], tall: boolean) {
  const size = tall ? { width: 108, height: 68 } : { width: 168, height: 56 };
  // The layout is always from left to right. A tall one is transposed afterward.
  const box = tall ? { width: size.height, height: size.width } : size;
  const graph = new graphlib.Graph().setGraph({ rankdir: 'LR', nodesep: 8, ranksep: 40, marginx: 12, marginy: 12 });
  for (const { key } of nodes) graph.setNode(key, { ...box });
  // dagre places siblings in the reverse order of their edges.
  for (const { from, to } of [...edges].reverse()) graph.setEdge(from, to, {});
  layout(graph);

  const onScreen = ({ x, y }: Position) => (tall ? { x: y, y: x } : { x, y });
  const write = (...points: Position[]) =>
    points
      .map(onScreen)
      .map(({ x, y }) => `${x},${y}`)
      .join(' ');
  const center = (key: string) => graph.node(key) as Position;

  /** An edge that leads forward is a smooth curve between the facing sides of its nodes. */
  function path({ from, to }: GraphEdge): string {
    const { points } = graph.edge(from, to) as { points: Position[] };
    const [source, target] = [center(from), center(to)];
    if (target.x <= source.x) return `M${write(...points)}`;
    const start = { x: source.x + box.width / 2, y: source.y };
    const stops = [...points.slice(2, -2), { x: target.x - box.width / 2, y: target.y }];
    const curves = stops.map((stop, i) => {
      const previous = stops[i - 1] ?? start;
      const x = (previous.x + stop.x) / 2;
      return `C${write({ x, y: previous.y }, { x, y: stop.y }, stop)}`;
    });
    return `M${write(start)}${curves.join('')}`;
  }
  const extent = graph.graph() as { width: number; height: number };
  const { x: width, y: height } = onScreen({ x: extent.width, y: extent.height });
  return { width, height, size, path, center: (key: string) => onScreen(center(key)) };
}

/** Returns a ref, and the size of its element once that is known. */
function useSize() {
  const [element, ref] = useState<HTMLElement | null>(null);
  const [size, setSize] = useState<{ width: number; height: number }>();
  useLayoutEffect(() => {
    if (!element) return undefined;
    const resize = new ResizeObserver(() => setSize({ width: element.offsetWidth, height: element.offsetHeight }));
    resize.observe(element);
    return () => resize.disconnect();
  }, [element]);
  return [ref, size] as const;
}

export default function GraphView({ written, defaults, check, problems, selection, select }: ViewProps) {
  // The faults are those of the checked document, and a layout at each keystroke would be slow.
  const draft = check?.document ?? written;
  const checked = useMemo(() => inForce(draft, defaults), [draft, defaults]);
  const { nodes, edges, independent } = useMemo(() => unlockGraph(checked, check?.errors ?? []), [checked, check]);
  const shape = [...nodes.map(({ key }) => key), ...edges.map(({ from, to }) => `${from}>${to}`)].join();
  const [canvas, room] = useSize();
  const tall = room && room.width < WIDE;
  const arranged = useMemo(() => (room && nodes.length > 0 ? arrange(nodes, edges, !!tall) : undefined), [shape, tall]);
  const [zoom, setZoom] = useState(1);

  if (nodes.length === 0) {
    return (
      <Empty icon={Workflow} title={editorText.graph.empty}>
        {editorText.graph.emptyHelp}
      </Empty>
    );
  }
  const faults = problems.filter(({ path, tone }) => tone === 'bad' && /^\w+\[\d+\]\.(unlock|order)/.test(path));
  const scale = zoom * Math.min(1, Math.max(MIN_FIT, room && arranged ? room.width / arranged.width : 1));
  return (
    <div className="editor-graph-view">
      <div className="editor-toolbar row">
        <p className="grow muted small">{editorText.graph.legend}</p>
        <IconButton icon={Plus} label={t.picture.zoomIn} onClick={() => setZoom(zoom * ZOOM_STEP)} />
        <IconButton icon={Minus} label={t.picture.zoomOut} onClick={() => setZoom(zoom / ZOOM_STEP)} />
      </div>
      <div ref={canvas} className="editor-graph">
        {arranged && (
          <Drawing
            {...{ nodes, edges, arranged, scale, checked, select }}
            selected={`${selection?.list} ${selection?.id}`}
          />
        )}
      </div>
      {(faults.length > 0 || independent.length > 0) && (
        <div className="editor-notes-bar" role="group" aria-label={editorText.graph.notes} tabIndex={0}>
          <Messages problems={faults} />
          {independent.length > 0 && (
            <p className="muted small">{editorText.graph.independent({ n: independent.length })}</p>
          )}
        </div>
      )}
    </div>
  );
}

interface DrawingProps extends Pick<ViewProps, 'select'> {
  /** The key of a node. */
  selected: string;
  nodes: GraphNode[];
  edges: GraphEdge[];
  arranged: ReturnType<typeof arrange>;
  scale: number;
  checked: JsonObject;
}

const Drawing = memo(function Drawing({ nodes, edges, arranged, scale, checked, selected, select }: DrawingProps) {
  const title = titles(checked);
  const { width, height, size } = arranged;
  const root = useRef<HTMLDivElement>(null);
  // A large graph would otherwise open at an empty corner.
  useLayoutEffect(() => {
    const node =
      root.current!.querySelector('[aria-pressed=true]') ??
      root.current!.querySelector('[data-fault]:is(button)') ??
      root.current!.querySelector('button');
    node?.scrollIntoView({ block: 'nearest', inline: 'center' });
  }, [selected, size.width]);
  return (
    <div ref={root} style={{ width: `${width * scale}px`, height: `${height * scale}px` }}>
      <div className="editor-graph-plane" style={{ width: `${width}px`, height: `${height}px`, scale: String(scale) }}>
        <svg width={width} height={height} aria-hidden="true">
          {['plain', 'fault'].map((name) => (
            <marker
              key={name}
              id={`editor-arrow-${name}`}
              className={name}
              viewBox="0 0 8 8"
              refX="7"
              refY="4"
              markerWidth="6"
              markerHeight="6"
              orient="auto"
            >
              <path d="M0,0L8,4L0,8z" />
            </marker>
          ))}
          {edges.map((edge) => (
            <path
              key={`${edge.from}>${edge.to}`}
              className="editor-edge"
              data-optional={edge.optional}
              data-fault={edge.fault}
              d={arranged.path(edge)}
              marker-end={`url(#editor-arrow-${edge.fault ? 'fault' : 'plain'})`}
            />
          ))}
        </svg>
        {nodes.map((node) => {
          const { key, list, id, item, fault } = node;
          const { x, y } = arranged.center(key);
          const condition = describe(item?.unlock, title);
          return (
            <button
              key={key}
              type="button"
              className={`editor-node ${list}`}
              style={{ left: `${x}px`, top: `${y}px`, width: `${size.width}px`, height: `${size.height}px` }}
              title={condition}
              data-fault={fault}
              disabled={!item}
              aria-pressed={key === selected}
              onClick={() => select({ list, id })}
            >
              <span className="grow">
                <strong>
                  {fault ? <ProblemIcon tone="bad" /> : list === 'rounds' && <Layers />} {title(list, id)}
                </strong>
                <small>{fault ? editorText.graph.faults[fault] : condition}</small>
              </span>
            </button>
          );
        })}
      </div>
    </div>
  );
});
