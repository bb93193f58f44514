import { expect, test } from 'vitest';
import { changesBetween, ranges, type Partition, type View } from './changes';

/** Nodes are written as "a b:down". A partition is a string of its voters, the leader first. */
function view(nodes: string, partitions: string[], state: Partition['state'] = 'ok'): View {
  return {
    cluster: {
      controller_leader: 'a',
      nodes: nodes.split(' ').map((node) => ({ id: node[0], name: node[0], state: node.slice(2) || 'alive' })),
    },
    partitions: partitions.map((voters, id) => ({
      id,
      state,
      leader: voters[0],
      replicas: [...voters].map((node) => ({ node, role: 'voter' })),
    })),
  } as View;
}

const messages = (before: View, after: View) => changesBetween(before, after).map(({ message }) => message);

test('describes a failure and the repair', () => {
  const healthy = view('a b c', ['abc', 'bac', 'bca', 'bac']);
  const failed = view('a b:down c', ['abc', 'abc', 'cba', 'abc'], 'degraded');
  expect(messages(healthy, healthy)).toEqual([]);
  expect(messages(healthy, failed)).toEqual([
    'b is down',
    'Partitions 0–3: degraded',
    'Partitions 1, 3: leadership moved from b to a',
    'Partition 2: leadership moved from b to c',
  ]);
  expect(messages(failed, view('a b:down c d', ['adc', 'adc', 'cda', 'adc']))).toEqual([
    'd joined',
    'Partitions 0–3: replica added on d',
    'Partitions 0–3: replica removed from b',
    'Partitions 0–3: healthy',
  ]);
});

test('describes splits, after which ids are out of order', () => {
  const table = (...rows: [id: number, first: number, last: number][]): View => {
    const { cluster, partitions } = view('a', ['a']);
    return { cluster, partitions: rows.map(([id, ...slots]) => ({ ...partitions[0]!, id, slots })) };
  };
  expect(messages(table([0, 0, 99]), table([0, 0, 24], [2, 25, 49], [1, 50, 99]))).toEqual([
    'Partitions 1, 2: split off from partition 0',
  ]);
});

test('abbreviates long lists', () => {
  expect(ranges([0, 1, 3, 4, 5, 9])).toBe('0, 1, 3–5, 9');
  expect(ranges(Array.from({ length: 100 }, (_, i) => 2 * i))).toBe('0, 2, 4, 6, 8, 10, 12, 14, …');
});
