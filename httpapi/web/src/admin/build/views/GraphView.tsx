import { graphlib, layout } from '@dagrejs/dagre';
import { Layers, Minus, Plus, Workflow } from 'lucide-preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/compat';
import { t } from '../../../i18n';
import { b } from '../../../i18n/admin/build';
import { IconButton } from '../../../ui/Button';
import { Empty } from '../../../ui/Empty';
import { describe, titles } from '../conditions';
import { Messages, ProblemIcon } from '../forms/problems';
import { unlockGraph, type GraphEdge, type GraphNode } from '../graph';
import { titleOf } from '../items';
import type { ViewProps } from '../Workspace';

const NODE = { width: 168, height: 50 };
const MIN_FIT = 0.7;
const ZOOM_STEP = 1.25;

type Position = { x: number; y: number };

/** Returns the centers of the nodes, from left to right in the order of play, and the points of the edges. */
function arrange(nodes: GraphNode[], edges: GraphEdge[]) {
  const graph = new graphlib.Graph().setGraph({ rankdir: 'LR', nodesep: 12, ranksep: 44, marginx: 16, marginy: 16 });
  for (const { key } of nodes) graph.setNode(key, { ...NODE });
  for (const { from, to } of edges) graph.setEdge(from, to, {});
  layout(graph);
  const { width = 0, height = 0 } = graph.graph() as { width?: number; height?: number };
  return {
    width,
    height,
    center: ({ key }: GraphNode) => graph.node(key) as Position,
    points: ({ from, to }: GraphEdge) => (graph.edge(from, to) as { points: Position[] }).points,
  };
}

/** Returns a smooth path from the right side of one node to the left side of another, or along the points if it leads back. */
function pathOf(points: Position[], from: Position, to: Position): string {
  if (to.x <= from.x) return `M${points.map(({ x, y }) => `${x},${y}`).join('L')}`;
  const [start, end] = [from.x + NODE.width / 2, to.x - NODE.width / 2];
  const all = [{ x: start, y: from.y }, ...points.slice(2, -2), { x: end, y: to.y }];
  const curves = all.slice(1).map(({ x, y }, i) => {
    const middle = (all[i]!.x + x) / 2;
    return `C${middle},${all[i]!.y} ${middle},${y} ${x},${y}`;
  });
  return `M${start},${from.y}${curves.join('')}`;
}

export default function GraphView({ document, check, problems, selection, select }: ViewProps) {
  // The faults are those of the checked document, and a layout at each keystroke would be slow.
  const checked = check?.document ?? document;
  const { nodes, edges, independent } = useMemo(() => unlockGraph(checked, check?.errors ?? []), [checked, check]);
  const shape = [...nodes.map(({ key }) => key), ...edges.map(({ from, to }) => `${from}>${to}`)].join();
  const arranged = useMemo(() => (nodes.length > 0 ? arrange(nodes, edges) : undefined), [shape]);
  const canvas = useRef<HTMLDivElement>(null);
  const [fitted, setFitted] = useState(1);
  const [zoom, setZoom] = useState(1);
  useLayoutEffect(() => {
    const element = canvas.current;
    if (!element || !arranged) return undefined;
    const resize = new ResizeObserver(() =>
      setFitted(Math.min(1, Math.max(MIN_FIT, element.offsetWidth / arranged.width))),
    );
    resize.observe(element);
    return () => resize.disconnect();
  }, [arranged]);

  if (!arranged) {
    return (
      <Empty icon={Workflow} title={b.graph.empty}>
        {b.graph.emptyHelp}
      </Empty>
    );
  }
  const title = titles(checked);
  const byKey = new Map(nodes.map((node) => [node.key, node]));
  const faults = problems.filter(({ path, tone }) => tone === 'bad' && /^\w+\[\d+\]\.(unlock|order)/.test(path));
  const { width, height } = arranged;
  const scale = fitted * zoom;
  return (
    <div className="build-graph-view">
      <div className="build-toolbar row">
        <p className="grow muted small">{b.graph.legend}</p>
        <IconButton icon={Plus} label={t.picture.zoomIn} onClick={() => setZoom(zoom * ZOOM_STEP)} />
        <IconButton icon={Minus} label={t.picture.zoomOut} onClick={() => setZoom(zoom / ZOOM_STEP)} />
      </div>
      <div ref={canvas} className="build-graph">
        <div style={{ width: `${width * scale}px`, height: `${height * scale}px` }}>
          <div
            className="build-graph-plane"
            style={{ width: `${width}px`, height: `${height}px`, scale: String(scale) }}
          >
            <svg width={width} height={height} aria-hidden="true">
              {['plain', 'fault'].map((name) => (
                <marker
                  key={name}
                  id={`build-arrow-${name}`}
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
                  className="build-edge"
                  data-optional={edge.optional}
                  data-fault={edge.fault}
                  d={pathOf(
                    arranged.points(edge),
                    arranged.center(byKey.get(edge.from)!),
                    arranged.center(byKey.get(edge.to)!),
                  )}
                  marker-end={`url(#build-arrow-${edge.fault ? 'fault' : 'plain'})`}
                />
              ))}
            </svg>
            {nodes.map((node) => {
              const { key, list, id, item, fault } = node;
              const { x, y } = arranged.center(node);
              const condition = describe(item?.unlock, title);
              return (
                <button
                  key={key}
                  type="button"
                  className={`build-node ${list}`}
                  style={{ left: `${x}px`, top: `${y}px`, width: `${NODE.width}px`, height: `${NODE.height}px` }}
                  title={condition}
                  data-fault={fault}
                  disabled={!item}
                  aria-pressed={selection?.list === list && selection.id === id}
                  onClick={() => select({ list, id })}
                >
                  {fault ? <ProblemIcon tone="bad" /> : list === 'rounds' && <Layers />}
                  <span className="grow">
                    <strong>{item ? titleOf(item) : id || '?'}</strong>
                    <small>{fault ? b.graph.faults[fault] : condition}</small>
                  </span>
                </button>
              );
            })}
          </div>
        </div>
      </div>
      {(faults.length > 0 || independent.length > 0) && (
        <div className="build-notes-bar" role="group" aria-label={b.graph.notes} tabIndex={0}>
          <Messages problems={faults} />
          {independent.length > 0 && <p className="muted small">{b.graph.independent(independent.length)}</p>}
        </div>
      )}
    </div>
  );
}
