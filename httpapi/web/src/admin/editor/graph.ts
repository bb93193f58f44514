/** The graph of a draft's unlock conditions. The server decides what is a fault; this only finds where to mark it. */

import { graphlib } from '@dagrejs/dagre';
import { kindOf } from './conditions';
import type { DocumentProblem } from './editor';
import { asList, asNumber, asText, isObject, type JsonObject, type Value } from './json';
import { groups, idOf, itemsOf, type List } from './items';

export type Fault = 'cycle' | 'unknown' | 'unreachable';

export interface GraphNode {
  key: string;
  list: List;
  id: string;
  /** Absent if a condition names an item that does not exist. */
  item?: JsonObject;
  fault?: Fault;
}

export interface GraphEdge {
  from: string;
  to: string;
  /** The target may unlock without the source. */
  optional: boolean;
  fault?: Fault;
}

const keyOf = (list: List, id: string) => `${list} ${id}`;

/** Lists what a condition names. */
function references(condition: Value, optional = false): { list: List; id: string; optional: boolean }[] {
  if (typeof condition === 'string') return condition ? [{ list: 'clues', id: condition, optional }] : [];
  if (!isObject(condition)) return [];
  const { solved, since, since_unlock, round, all, any, of } = condition;
  if (round !== undefined) return [{ list: 'rounds', id: asText(round), optional: true }];
  return [
    ...references(solved ?? since ?? since_unlock, optional),
    ...asList(all).flatMap((part) => references(part, optional)),
    ...asList(any ?? of).flatMap((part) => references(part, true)),
  ];
}

export function unlockGraph(document: JsonObject, errors: DocumentProblem[]) {
  const nodes = new Map<string, GraphNode>();
  const edges = new Map<string, GraphEdge>();
  const link = (from: string, to: string, optional: boolean) => edges.set(`${from}>${to}`, { from, to, optional });
  const failing = new Set(errors.map(({ path }) => path));
  for (const list of ['rounds', 'clues'] as const) {
    itemsOf(document, list).forEach((item, i) => {
      const key = keyOf(list, idOf(item));
      const fault = failing.has(`${list}[${i}].unlock`) ? 'unreachable' : undefined;
      nodes.set(key, { key, list, id: idOf(item), item, fault });
    });
  }

  const members = new Map<string, string[]>();
  for (const { round, clues } of groups(document)) {
    if (!round) continue;
    const isFinish = (clue: JsonObject) => Number(clue.id === document.finish_clue);
    const keys = clues.sort((a, b) => isFinish(a) - isFinish(b)).map((clue) => keyOf('clues', idOf(clue)));
    const open = round.order === 'spread' ? undefined : (asNumber(round.open) ?? (round.order ? 1 : undefined));
    const key = keyOf('rounds', idOf(round));
    keys.forEach((clue, i) => link((open && keys[i - open]) || key, clue, !!open && open > 1 && i >= open));
    members.set(key, keys);
  }

  for (const node of [...nodes.values()]) {
    for (const { list, id, optional } of references(node.item?.unlock)) {
      const key = keyOf(list, id);
      if (!nodes.has(key)) nodes.set(key, { key, list, id, fault: 'unknown' });
      for (const from of members.get(key) ?? [key]) link(from, node.key, optional);
      // If the name is the whole condition, the error there is about the name.
      if (!nodes.get(key)!.item && kindOf(node.item?.unlock) === 'solved') node.fault = undefined;
    }
  }

  // A loop through alternatives is harmless, so only one with a reported clue is a fault.
  const graph = new graphlib.Graph();
  for (const { from, to } of edges.values()) graph.setEdge(from, to);
  const cycles = graphlib.alg.findCycles(graph).filter((keys) => keys.some((key) => nodes.get(key)!.fault));
  const cycleOf = new Map(cycles.flatMap((keys) => keys.map((key) => [key, keys])));
  for (const key of cycleOf.keys()) nodes.get(key)!.fault = 'cycle';
  for (const edge of edges.values()) {
    if (cycleOf.has(edge.from) && cycleOf.get(edge.from) === cycleOf.get(edge.to)) edge.fault = 'cycle';
    else if (!nodes.get(edge.from)!.item) edge.fault = 'unknown';
  }

  const linked = (node: GraphNode) => graph.hasNode(node.key) || node.item?.unlock !== undefined;
  return {
    nodes: [...nodes.values()].filter(linked),
    edges: [...edges.values()],
    /** The clues that need nothing, and that nothing needs. */
    independent: [...nodes.values()].filter((node) => node.list === 'clues' && !linked(node)),
  };
}
