/** The cluster's events as sentences for the list, and as marks for the charts. */

import type { Schemas } from '../../data/model';
import { cluster as text } from '../../i18n/console';

export type ClusterEvent = Schemas['ClusterEvent'];
export type Kind = ClusterEvent['kind'];

/**
 * The rows of marks above the charts. A crash causes several kinds of events within seconds, which would hide each
 * other in a single row. A mark for several events shows and counts the kind that comes first here.
 */
export const ROWS: Kind[][] = [['down', 'up', 'leave', 'join'], ['election'], ['transfer'], ['move'], ['split']];

/** Events of one kind within this many milliseconds probably have one cause, and are described together. */
const BURST = 3000;
/** The same for moves and splits, of which the controller starts only a few at a time. */
const SLOW_BURST = 20_000;
/** A burst that would need more sentences gets one that counts its events. */
const MAX_SENTENCES = 3;
const MAX_RANGES = 8;

const timeOf = ({ time }: ClusterEvent) => Date.parse(time);

/** Divides events, oldest first, into runs that each last less than a span of milliseconds. */
function runs(events: ClusterEvent[], span: number): ClusterEvent[][] {
  const all: ClusterEvent[][] = [];
  for (const event of events) {
    const run = all.at(-1);
    if (run && timeOf(event) - timeOf(run[0]!) < span) run.push(event);
    else all.push([event]);
  }
  return all;
}

function groupBy(events: ClusterEvent[], keyOf: (event: ClusterEvent) => string): ClusterEvent[][] {
  const groups = new Map<string, ClusterEvent[]>();
  for (const event of events) {
    const key = keyOf(event);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key)!.push(event);
  }
  return [...groups.values()];
}

/** Writes ascending ids as ranges, such as "0–3, 7". */
export function ranges(ids: number[]): string {
  const spans: number[][] = [];
  for (const id of ids) {
    if (spans.at(-1)?.at(-1) === id - 1) spans.at(-1)!.push(id);
    else spans.push([id]);
  }
  const written = spans.map((span) => (span.length > 2 ? `${span[0]}–${span.at(-1)}` : span.join(', ')));
  return written.slice(0, MAX_RANGES).join(', ') + (spans.length > MAX_RANGES ? ', …' : '');
}

export interface Sentence {
  /** It stays the same while later events are added to the sentence. */
  key: string;
  at: number;
  kind: Kind;
  message: string;
  /** The entry of the controller's log, if all of its events come from one. */
  index?: number;
}

/** Describes events, oldest first. Partitions to which the same has happened share a sentence. */
export function describe(events: ClusterEvent[], name: (id: string) => string): Sentence[] {
  // A later release may add kinds.
  const known = events.filter(({ kind }) => ROWS.flat().includes(kind));

  // A node that goes down, joins or leaves is a new cause, so no burst lasts beyond such an event.
  const periods: ClusterEvent[][] = [[]];
  for (const event of known) {
    if (ROWS[0]!.includes(event.kind)) periods.push([]);
    periods.at(-1)!.push(event);
  }

  const bursts = periods
    .flatMap((period) => groupBy(period, ({ kind, partition }) => `${kind} ${partition === undefined}`))
    .flatMap((list) => runs(list, ['move', 'split'].includes(list[0]!.kind) ? SLOW_BURST : BURST));
  return bursts.flatMap((burst) => describeBurst(burst, name)).sort((a, b) => a.at - b.at);
}

function describeBurst(burst: ClusterEvent[], name: (id: string) => string): Sentence[] {
  const alike = groupBy(burst, ({ node, from, parent }) => `${node} ${from} ${parent}`);
  if (alike.length <= MAX_SENTENCES || burst[0]!.partition === undefined) {
    return alike.map((group) => sentence(group, whatHappened(group[0]!, name)));
  }

  // Many moves from one node or to one node are a reassignment, a leave or a join, and the sentence names that node.
  const moves = burst.filter(({ kind }) => kind === 'move');
  for (const end of ['from', 'node'] as const) {
    const shared = groupBy(moves, (move) => move[end] ?? '').find(
      (group) => group[0]![end] && group.length > MAX_SENTENCES && 3 * group.length >= burst.length,
    );
    if (!shared) continue;
    const words = end === 'from' ? text.events.movedFrom : text.events.movedTo;
    const others = burst.filter((event) => !shared.includes(event));
    const what = words({ n: shared.length, node: name(shared[0]![end]!) });
    return [sentence(shared, what), ...describeBurst(others, name)];
  }
  return [sentence(burst, summary(burst))];
}

function sentence(events: ClusterEvent[], what: string): Sentence {
  const first = events[0]!;
  const ids = [...new Set(events.flatMap(({ partition }) => partition ?? []))].sort((a, b) => a - b);
  return {
    key: `${first.time} ${first.kind} ${first.partition} ${first.node}`,
    at: timeOf(first),
    kind: first.kind,
    message: ids.length > 0 ? text.events.partitions({ n: ids.length, ids: ranges(ids), what }) : what,
    index: events.every(({ index }) => index === first.index) ? first.index : undefined,
  };
}

function whatHappened({ kind, partition, parent = 0, from, ...event }: ClusterEvent, name: (id: string) => string) {
  const words = text.events;
  const node = name(event.node ?? '');
  switch (kind) {
    case 'election':
    case 'transfer':
      return partition === undefined ? words.controller[kind]({ node }) : words.leader[kind]({ node });
    case 'move':
      return from ? words.moved({ from: name(from), node }) : words.added({ node });
    case 'split':
      return words.split({ parent });
    default:
      return words.node[kind]({ node });
  }
}

function summary(burst: ClusterEvent[]): string {
  const kind = burst[0]!.kind as keyof typeof text.events.many;
  return text.events.many[kind]({ n: burst.length });
}

export interface Mark {
  at: number;
  row: number;
  kind: Kind;
  events: ClusterEvent[];
}

/** Returns marks for events, oldest first, which in each row are merged within a span of milliseconds. */
export function marksOf(events: ClusterEvent[], span: number): Mark[] {
  return ROWS.flatMap((kinds, row) => {
    const inRow = events.filter(({ kind }) => kinds.includes(kind));
    return runs(inRow, span).map((run) => {
      const kind = kinds.find((kind) => run.some((event) => event.kind === kind))!;
      return { at: timeOf(run.find((event) => event.kind === kind)!), row, kind, events: run };
    });
  });
}
