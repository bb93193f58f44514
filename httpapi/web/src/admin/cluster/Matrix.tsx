import type { CSSProperties } from 'preact/compat';
import { cluster as text } from '../../i18n/console';
import { isUp, nodeTones, partitionTones, stateOf, type Node, type Partition } from './changes';

type MarkKind = keyof typeof text.marks;

/** Above this number of nodes, rows are half as high. */
const MAX_TALL_ROWS = 12;
/** Above this number of partitions, not every column has its number. */
const MAX_LABELS = 16;

/** Returns what a node is to a partition, apart from leading it. */
function markOf({ replicas, target, leader }: Partition, node: Node): MarkKind {
  const replica = replicas.find((r) => r.node === node.id);
  if (!isUp(node)) return 'failed';
  if (replica && !target.includes(node.id)) return 'outgoing';
  // Without a leader, there is nothing to catch up with.
  return replica?.role === 'voter' && (replica.caught_up || !leader) ? 'follower' : 'incoming';
}

interface Props {
  nodes: Node[];
  partitions: Partition[];
  name: (id: string) => string;
}

/**
 * Nodes by partitions. Only replicas are elements, so its cost does not grow with the number of nodes. A partition's
 * leader is one element that slides to another row. The tables below it have the same data as text.
 */
export function Matrix({ nodes, partitions, name }: Props) {
  const rows = new Map(nodes.map((node, row) => [node.id, row]));
  const step = 2 ** Math.max(0, Math.ceil(Math.log2(partitions.length / MAX_LABELS)));
  const at = (column: number, row = 0) => ({ '--column': column, '--row': row }) as CSSProperties;
  const size = { '--columns': partitions.length, '--rows': nodes.length } as CSSProperties;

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
          {nodes.map((node) => (
            <div key={node.id} className={`tone-${nodeTones[stateOf(node)]}`}>
              <b>{name(node.id)}</b>
              {stateOf(node) !== 'alive' && <small>{text.nodeStates[stateOf(node)]}</small>}
            </div>
          ))}
        </div>
        <div className="matrix-cells">
          {partitions.map(({ id, state }, column) => (
            <span
              key={id}
              className={`matrix-column ${state === 'ok' ? '' : `tone-${partitionTones[state]}`}`}
              style={at(column)}
            >
              {column % step === 0 && id}
            </span>
          ))}
          {nodes.map(
            (node, row) =>
              stateOf(node) !== 'alive' && (
                <span key={node.id} className={`matrix-row tone-${nodeTones[stateOf(node)]}`} style={at(0, row)} />
              ),
          )}
          {partitions.flatMap(marks)}
        </div>
      </div>
      <ul className="plain matrix-legend">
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
