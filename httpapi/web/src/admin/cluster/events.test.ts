import { expect, test } from 'vitest';
import { describe, marksOf, ranges, type ClusterEvent, type Kind } from './events';

function event(second: number, kind: Kind, fields: Partial<ClusterEvent> = {}): ClusterEvent {
  return { time: new Date(second * 1000).toISOString(), kind, ...fields };
}

const messages = (events: ClusterEvent[]) => describe(events, (id) => id).map(({ message }) => message);

const crash = [
  event(1, 'election', { node: 'a' }),
  event(1.1, 'election', { partition: 3, node: 'a' }),
  event(1.2, 'election', { partition: 2, node: 'c' }),
  event(1.3, 'election', { partition: 0, node: 'a' }),
  event(6, 'down', { node: 'b', index: 40 }),
  ...[0, 1, 2].map((partition) => event(36, 'move', { partition, node: 'd', from: 'b', index: 42 })),
  event(38, 'transfer', { partition: 0, node: 'd' }),
  event(39, 'split', { partition: 4, parent: 0, index: 44 }),
];

test('describes a failure and the repair', () => {
  expect(messages(crash)).toEqual([
    'a was elected leader of the controller',
    'Partitions 0, 3: a was elected leader',
    'Partition 2: c was elected leader',
    'b missed its heartbeats and is marked down',
    'Partitions 0–2: replica moves from b to d',
    'Partition 0: d took over as leader',
    'Partition 4: split off from partition 0',
  ]);
  expect(describe(crash, (id) => id).flatMap(({ index }) => index ?? [])).toEqual([40, 42, 44]);
});

test('counts the events of a large burst', () => {
  const moves = Array.from({ length: 40 }, (_, partition) => event(1, 'move', { partition, node: `n${partition}` }));
  expect(messages([...moves, event(2, 'unknown' as Kind)])).toEqual(['Partitions 0–39: 40 replicas move']);
});

test('tells a reassignment from the join and the leave that follow it', () => {
  const others = ['c', 'd', 'e', 'f'];
  const events = [
    ...others.map((node, partition) => event(1, 'move', { partition, node, from: 'b', index: 42 })),
    event(3, 'join', { node: 'g' }),
    ...others.map((from, partition) => event(4, 'move', { partition, node: 'g', from })),
    ...others.map((node, partition) => event(9, 'move', { partition, node, from: 'a' })),
  ];
  expect(messages(events)).toEqual([
    'Partitions 0–3: 4 replicas move from b',
    'g joined',
    'Partitions 0–3: 4 replicas move to g',
    'Partitions 0–3: 4 replicas move from a',
  ]);
  expect(describe(events, (id) => id)[0]!.index).toBe(42);
});

test('events that are too close share a mark, which shows the most important', () => {
  const marks = (span: number) => marksOf(crash, span).map(({ kind, events }) => `${kind} ${events.length}`);
  expect(marks(2000)).toEqual(['down 1', 'election 4', 'transfer 1', 'move 3', 'split 1']);
  expect(marks(60_000)).toEqual(['down 1', 'election 4', 'transfer 1', 'move 3', 'split 1']);

  const joinThenCrash = [event(1, 'join', { node: 'a' }), event(9, 'down', { node: 'b' })];
  expect(marksOf(joinThenCrash, 60_000)).toMatchObject([{ kind: 'down', at: 9000 }]);
});

test('abbreviates long lists', () => {
  expect(ranges([0, 1, 3, 4, 5, 9])).toBe('0, 1, 3–5, 9');
  expect(ranges(Array.from({ length: 100 }, (_, i) => 2 * i))).toBe('0, 2, 4, 6, 8, 10, 12, 14, …');
});
