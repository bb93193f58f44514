/** What differs between two views of the cluster. */

import type { Schemas } from '../../data/model';
import { cluster as text } from '../../i18n/console';
import type { Tone } from '../../ui/Callout';

export type Node = Schemas['Node'];
export type Partition = Schemas['Partition'];

export interface View {
  cluster: Schemas['Cluster'];
  partitions: Partition[];
}

export interface Change {
  tone: Tone;
  message: string;
}

/** A node's state as one word. The API reports an admin state beside a failure, which takes precedence here. */
export function stateOf({ state, admin_state }: Node): Node['state'] | 'leaving' {
  return state === 'alive' || state === 'draining' ? (admin_state ?? state) : state;
}

export const isUp = (node: Node) => node.state === 'alive' || node.state === 'draining';

export const nodeTones = {
  alive: 'good',
  suspect: 'warn',
  down: 'bad',
  unreachable: 'bad',
  draining: 'info',
  leaving: 'info',
  left: 'neutral',
} as const;

export const partitionTones = {
  ok: 'good',
  splitting: 'info',
  repairing: 'info',
  degraded: 'warn',
  quorum_lost: 'bad',
} as const;

const MAX_RANGES = 8;

/** Writes ascending ids as ranges, such as "0–3, 7". */
export function ranges(ids: number[]): string {
  const runs: number[][] = [];
  for (const id of ids) {
    if (runs.at(-1)?.at(-1) === id - 1) runs.at(-1)!.push(id);
    else runs.push([id]);
  }
  const written = runs.map((run) => (run.length > 2 ? `${run[0]}–${run.at(-1)}` : run.join(', ')));
  return written.slice(0, MAX_RANGES).join(', ') + (runs.length > MAX_RANGES ? ', …' : '');
}

/** Returns a function from a node's id to its name. */
export function namer(nodes: Node[]): (id: string) => string {
  const names = new Map(nodes.map(({ id, name }) => [id, name]));
  return (id) => names.get(id) ?? id;
}

/** Returns the changes, causes first. Partitions to which the same happened share one entry. */
export function changesBetween(before: View, after: View): Change[] {
  const words = text.changes;
  const name = namer([...before.cluster.nodes, ...after.cluster.nodes]);
  const changes: Change[] = [];
  for (const node of after.cluster.nodes) {
    const [old, state] = [before.cluster.nodes.find(({ id }) => id === node.id), stateOf(node)];
    if (!old) changes.push({ tone: 'good', message: words.joined({ node: name(node.id) }) });
    else if (stateOf(old) !== state)
      changes.push({ tone: nodeTones[state], message: words.node[state]({ node: name(node.id) }) });
  }
  const controller = after.cluster.controller_leader;
  if (controller !== before.cluster.controller_leader) {
    changes.push(
      controller
        ? { tone: 'accent', message: words.controller({ node: name(controller) }) }
        : { tone: 'bad', message: words.noController },
    );
  }

  const groups = new Map<string, { tone: Tone; ids: number[] }>();
  const previous = new Map(before.partitions.map((partition) => [partition.id, partition]));
  for (const partition of after.partitions) {
    const old = previous.get(partition.id);
    for (const { tone, message } of old ? partitionChanges(old, partition, name) : origin(partition, before)) {
      if (!groups.has(message)) groups.set(message, { tone, ids: [] });
      groups.get(message)!.ids.push(partition.id);
    }
  }
  for (const [message, { tone, ids }] of groups) {
    ids.sort((a, b) => a - b); // partitions are in order of their slots
    changes.push({ tone, message: words.partitions({ n: ids.length, ids: ranges(ids), what: message }) });
  }
  return changes;
}

/** Names the partition that had the slots of a new one. */
function* origin({ slots: [first = 0] }: Partition, before: View): Generator<Change> {
  const parent = before.partitions.find(({ slots: [from = 0, to = 0] }) => from <= first && first <= to);
  if (parent) yield { tone: 'accent', message: text.changes.split({ parent: parent.id }) };
}

function* partitionChanges(old: Partition, now: Partition, name: (id: string) => string): Generator<Change> {
  const words = text.changes;
  const voters = ({ replicas }: Partition) => replicas.filter(({ role }) => role === 'voter').map(({ node }) => node);
  if (now.leader && now.leader !== old.leader) {
    yield {
      tone: 'accent',
      message: words.leader({
        to: name(now.leader),
        hasFrom: !!(old.leader && name(old.leader)),
        from: (old.leader && name(old.leader)) ?? '',
      }),
    };
  }
  for (const node of voters(now))
    if (!voters(old).includes(node)) yield { tone: 'info', message: words.added({ node: name(node) }) };
  for (const { node } of old.replicas) {
    if (!now.replicas.some((replica) => replica.node === node))
      yield { tone: 'neutral', message: words.removed({ node: name(node) }) };
  }
  if (now.state !== old.state) yield { tone: partitionTones[now.state], message: words.partition[now.state] };
}
