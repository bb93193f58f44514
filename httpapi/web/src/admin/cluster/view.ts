/** The cluster's nodes and partitions, as one poll returns them. */

import type { Schemas } from '../../data/model';

export type Node = Schemas['Node'];
export type Partition = Schemas['Partition'];

export interface View {
  cluster: Schemas['Cluster'];
  partitions: Partition[];
}

/** A node's state as one word. The API reports an admin state beside a failure, which takes precedence here. */
export function stateOf({ state, admin_state }: Node): Node['state'] | 'leaving' {
  return state === 'alive' || state === 'draining' ? (admin_state ?? state) : state;
}

export const isUp = (node: Node) => node.state === 'alive' || node.state === 'draining';

/** The last heartbeat of a failed node is not its load. */
export const loadOf = (node: Node) => (isUp(node) ? node.load : undefined);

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
  rebalancing: 'info',
  repairing: 'info',
  degraded: 'warn',
  quorum_lost: 'bad',
} as const;

/** Returns a function from a node's id to its name. */
export function namer(nodes: Node[]): (id: string) => string {
  const names = new Map(nodes.map(({ id, name }) => [id, name]));
  return (id) => names.get(id) ?? id;
}
