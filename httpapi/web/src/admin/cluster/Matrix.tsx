import type { CSSProperties } from 'preact/compat';
import { format } from '../../i18n';
import { cluster as text } from '../../i18n/console';
import { isUp, loadOf, nodeTones, partitionTones, stateOf, type Node, type Partition } from './view';

type MarkKind = keyof typeof text.marks;

/** Above this number of nodes, rows are half as high. */
const MAX_TALL_ROWS = 12;
/** Above this number of partitions, not every column has its number. */
const MAX_LABELS = 16;

/** The load that fills a bar is at least this, so that a few operations per second do not look like a full node. */
const MIN_FULL_LOAD = 20;

/** Returns the style of a bar that shows one load among others. */
function barsOf(rates: number[]): (rate: number) => CSSProperties {
  const full = Math.max(MIN_FULL_LOAD, ...rates);
  return (rate) => ({ '--share': rate / full }) as CSSProperties;
}

/** Returns what a node is to a partition, apart from leading it. */
function markOf({ replicas, target, leader }: Partition, node: Node): MarkKind {
  const replica = replicas.find((r) => r.node === node.id);
  if (!isUp(node)) return 'failed';
  if (replica && !target.includes(node.id)) return 'outgoing';
  // Without a leader, there is nothing to catch up with.
  return replica?.role === 'voter' && (replica.caught_up || !leader) ? 'follower' : 'incoming';
}

const isSlow = (node: Node) => stateOf(node) === 'alive' && node.slow;
const toneOf = (node: Node) => (isSlow(node) ? 'warn' : nodeTones[stateOf(node)]);

/** Returns a word for a node that is not simply serving. */
function remarkOn(node: Node): string | undefined {
  if (isSlow(node)) return text.slow;
  return stateOf(node) === 'alive' ? undefined : text.nodeStates[stateOf(node)];
}

interface Props {
  nodes: Node[];
  partitions: Partition[];
  name: (id: string) => string;
}

/**
 * Nodes by partitions, with the load of each as a bar. Only replicas are elements, not all cells. A partition's
 * leader is one element that slides to another row. The tables below it have the same data as text.
 */
export function Matrix({ nodes, name, ...props }: Props) {
  const partitions = [...props.partitions].sort((a, b) => a.id - b.id); // the API sorts them by their slots
  const rows = new Map(nodes.map((node, row) => [node.id, row]));
  const step = 2 ** Math.max(0, Math.ceil(Math.log2(partitions.length / MAX_LABELS)));
  const at = (column: number, row = 0) => ({ '--column': column, '--row': row }) as CSSProperties;
  const size = { '--columns': partitions.length, '--rows': nodes.length, '--step': step } as CSSProperties;

  const rateOf = (of?: { operations_per_second?: number }) => of?.operations_per_second ?? 0;
  const nodeBar = barsOf(nodes.map((node) => rateOf(loadOf(node))));
  const partitionBar = barsOf(partitions.map(rateOf));

  function marks(partition: Partition, column: number) {
    const { id, leader = '', replicas, target } = partition;
    const holders = [...new Set([...replicas.map(({ node }) => node), ...target])].filter((node) => rows.has(node));
    const mark = (key: string, node: string, kind: MarkKind) => (
      <i
        key={`${id} ${key}`}
        className={`matrix-mark ${kind}`}
        style={at(column, rows.get(node))}
        title={text.markTitle({ partition: id, node: name(node), role: text.marks[kind] })}
      />
    );
    const others = holders.map((node) => mark(node, node, markOf(partition, nodes[rows.get(node)!]!)));
    return rows.has(leader) && isUp(nodes[rows.get(leader)!]!) ? [...others, mark('leader', leader, 'leader')] : others;
  }
  return (
    <>
      <div
        className={nodes.length > MAX_TALL_ROWS ? 'matrix dense' : 'matrix'}
        style={size}
        role="img"
        aria-label={text.matrixLabel({ nodes: nodes.length, n: partitions.length })}
        tabIndex={0}
      >
        <div className="matrix-names">
          <span>{text.columns.partition}</span>
          {nodes.map((node) => (
            <div key={node.id} className={`tone-${toneOf(node)}`}>
              <b>{name(node.id)}</b>
              {remarkOn(node) && <small>{remarkOn(node)}</small>}
            </div>
          ))}
        </div>
        <div className="matrix-cells">
          {partitions.map((partition, column) => (
            <span
              key={partition.id}
              className={`matrix-column ${partition.state === 'ok' ? '' : `tone-${partitionTones[partition.state]}`}`}
              style={at(column)}
              title={text.partitionTitle({
                partition: partition.id,
                state: text.partitionStates[partition.state],
                rate: rateOf(partition),
              })}
            >
              <i style={partitionBar(rateOf(partition))}>{step === 1 && <b>{format.number(rateOf(partition))}</b>}</i>
              <span>{column % step === 0 && partition.id}</span>
            </span>
          ))}
          {nodes.map(
            (node, row) =>
              remarkOn(node) && <span key={node.id} className={`matrix-row tone-${toneOf(node)}`} style={at(0, row)} />,
          )}
          {partitions.flatMap(marks)}
        </div>
        <div className="matrix-loads numeric">
          <small>{text.perSecond}</small>
          {nodes.map((node) => (
            <div key={node.id}>
              <i style={nodeBar(rateOf(loadOf(node)))} />
              <span>{loadOf(node) ? format.number(rateOf(node.load)) : '–'}</span>
            </div>
          ))}
        </div>
      </div>
      <ul className="plain cluster-legend">
        {Object.entries(text.marks).map(([kind, label]) => (
          <li key={kind}>
            <i className={`matrix-mark ${kind}`} />
            {label}
          </li>
        ))}
      </ul>
    </>
  );
}
