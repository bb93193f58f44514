/** What the lists and the map derive from the team's clues. */

import { shownSolves } from '../../data/standing';
import { parseDuration } from '../../data/time';
import { format, t } from '../../i18n';
import type { Point } from '../../map/geometry';
import type { Clue, Hint, Hunt, Round, TeamEvent } from '../data';

/** A pin, or the circle in which to search. The radius is in meters, and 0 for a pin without one. */
export interface Place extends Point {
  radius: number;
  area: boolean;
}

export function placeOf({ location }: Clue): Place | undefined {
  if (location?.lat === undefined || location.lon === undefined) return undefined;
  return { lat: location.lat, lon: location.lon, radius: location.radius_m ?? 0, area: location.show === 'area' };
}

/** Whether the clue is marked on the map or on the plan. */
export function hasPin({ location }: Clue): boolean {
  return (location?.lat ?? location?.x) !== undefined;
}

/** Whether a guess at the clue can still succeed. */
export function isOpen(clue: Clue): boolean {
  return clue.state === 'open' && clue.attempts_left !== 0;
}

/** Returns the first open clue after the given one, or else the first open one. */
export function nextOpen(clues: Clue[], clue: Clue): Clue | undefined {
  return clues.slice(clues.findIndex(({ id }) => id === clue.id) + 1).find(isOpen) ?? clues.find(isOpen);
}

/** Whether the clue is a quiz question that the team got wrong. It has opened what follows. */
export function isSpent(clue: Clue): boolean {
  return clue.state === 'open' && !!clue.spent && clue.attempts_left === 0;
}

/** Whether the team has not solved the clue, and no longer can. `ended` means that its play is over. */
export function isMissed(clue: Clue, ended: boolean): boolean {
  return isOpen(clue) ? ended : ['open', 'skipped', 'closed'].includes(clue.state);
}

/** Returns the state of a clue that was still open when the team's play ended. */
export function describeMissed({ attempts, kinds, parts }: Clue): string {
  const isQuestion = kinds.some((kind) => ['text', 'number', 'choice', 'open'].includes(kind));
  return isQuestion && attempts === 0 && !parts?.found ? t.clues.states.unanswered : t.clues.states.unsolved;
}

/** Whether a judge has given the team's answer 0 points. That settles the clue like any other mark. */
export function gotNoPoints({ state, points, value, time_decay, kinds }: Clue): boolean {
  const judged = kinds.some((kind) => ['photo', 'video', 'open'].includes(kind));
  return judged && state === 'solved' && points > 0 && value === 0 && !time_decay;
}

export interface Group {
  /** Absent for the clues that belong to no round. */
  round?: Round;
  clues: Clue[];
}

/** Groups clues by round. Within the organizer's order, open clues come first, and so do rounds that have any. */
export function groupByRound(clues: Clue[], rounds: Round[]): Group[] {
  const groups = new Map<string | undefined, Group>(rounds.map((round) => [round.id, { round, clues: [] }]));
  groups.set(undefined, { clues: [] });
  for (const clue of openFirst(clues, isOpen)) (groups.get(clue.round) ?? groups.get(undefined))?.clues.push(clue);
  const shown = [...groups.values()].filter((group) => group.clues.length > 0);
  return openFirst(shown, (group) => group.clues.some(isOpen));
}

function openFirst<T>(items: T[], open: (item: T) => boolean): T[] {
  return [...items.filter(open), ...items.filter((item) => !open(item))];
}

/** Whether the clue's title or a tag contains the query, ignoring case and accents. */
export function matches(clue: Clue, query: string): boolean {
  const fold = (text: string) => text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase();
  return [clue.title, ...(clue.tags ?? [])].some((text) => fold(text).includes(fold(query.trim())));
}

/** Returns the nickname of the player who solved each clue. */
export function solvers(timeline: TeamEvent[]): Map<string | undefined, string | undefined> {
  return new Map(timeline.filter((event) => event.verdict === 'correct').map((event) => [event.clue, event.player]));
}

/** Returns the price of a hint, a skip or a wrong answer in words, or "" if it is free. */
export function describePrice({ cost, penalty }: Pick<Hint, 'cost' | 'penalty'>): string {
  return format.list([
    ...(cost ? [t.common.points({ n: cost })] : []),
    ...(penalty ? [t.hints.penalty({ time: format.duration(parseDuration(penalty)) })] : []),
  ]);
}

/** Returns the open clues that the team got by sending a photo for a clue, as on a route. */
export function openedByPhoto(clues: Clue[], timeline: TeamEvent[], clue: string): Clue[] {
  const sent = timeline.find((event) => event.clue === clue && event.verdict === 'pending');
  return clues.filter((other) => sent && isOpen(other) && other.unlocked_at === sent.at);
}

export const takesUpload = ({ kinds }: Clue) => kinds.includes('photo') || kinds.includes('video');

/** Returns the number to show for the solves among some clues. As in the results, a mark of 0 is none. */
export function countSolves(hunt: Pick<Hunt, 'ranking'>, solves: number, clues: Clue[]): number {
  return Math.max(0, shownSolves(hunt, { solves, zero_marks: clues.filter(gotNoPoints).length }));
}
