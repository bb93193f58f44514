/** Putting stops on a hunt's map. It is the same on a street map, on a plan, and on a picture that is aligned. */

import { editor as editorText } from '../../i18n/console';
import { onGround, onPicture, type PlanPoint } from '../../map/picture';
import { withChanged } from './changes';
import { DEFAULT_POINTS, insert, itemsOf, mapItems } from './items';
import { asList, asObject, type Json, type JsonObject } from './json';
import * as places from './places';
import type { Point } from './places';
import { awaitsCheckIn, withoutSettledReview } from './review';
import { moveAllPlaces } from './stations';

/** Where the organizer has tapped. A plan has no coordinates. */
export type Spot = Point | PlanPoint;

/** How teams solve a new stop. */
export type StopKind = keyof typeof editorText.map.kinds;

function placed(clue: JsonObject, spot: Spot): JsonObject {
  if ('lat' in spot) return places.placeClue(clue, spot);

  // A check-in needs coordinates, so its stop keeps the mark until the plan is aligned.
  const isSettled = clue.review === 'no_place' && !awaitsCheckIn(clue);
  return { ...places.placeOnPlan(clue, spot), ...(isSettled && { review: undefined }) };
}

/** Gives a clue its place, or moves it there. */
export function placeStop(document: JsonObject, id: string, spot: Spot): JsonObject {
  return withChanged(document, 'clues', id, (clue) => placed(clue, spot));
}

/** Returns the kinds of stop that a map offers. On a plan, a check-in becomes what `withCheckIn` makes of it. */
export function stopKinds(document: JsonObject, onPlan: boolean): StopKind[] {
  if (!onPlan) return Object.keys(editorText.map.kinds) as StopKind[];
  return [document.occasion === 'walk' ? 'checkIn' : 'visit', 'code', 'question', 'photo'];
}

/** Adds a clue at the end. It has no title, so it is named by its task or its number, which follows later edits. */
export function addStop(
  document: JsonObject,
  { id, round }: { id: string; round?: string },
  kind: StopKind,
  spot: Spot,
): JsonObject {
  const clue = { id, round, points: DEFAULT_POINTS };
  if (kind === 'shared') {
    const station = { id, title: editorText.map.station({ n: itemsOf(document, 'clues').length + 1 }), ...spot };
    const served = { ...clue, location: { show: 'exact' }, answers: [{ kind: 'code', station: id }] };
    return { ...insert(document, 'clues', served), stations: [...asList(document.stations), station] };
  }

  const answers = ANSWERS[kind];
  const waits = !('lat' in spot) && (kind === 'checkIn' || kind === 'visit');
  const solved = waits ? { answers: ANSWERS.code, review: 'no_place' } : { answers };
  return insert(document, 'clues', placed({ ...clue, location: {}, ...solved }, spot));
}

/** A check-in gets its coordinates with the clue's pin. */
const ANSWERS: Record<Exclude<StopKind, 'shared'>, Json[]> = {
  checkIn: [{ kind: 'geo' }],
  visit: [{ kind: 'geo' }, { kind: 'code' }],
  code: [{ kind: 'code' }],
  question: [''],
  photo: [{ kind: 'photo' }],
};

/** Returns the top left, top right and bottom left corner of the hunt's picture, unless that is a plan. */
export function pictureCorners(document: JsonObject): Point[] | undefined {
  const { corners, bounds = [] } = places.backgroundOf(document);
  if (corners || bounds.length !== 4) return corners;

  const [west, south, east, north] = bounds as [number, number, number, number];
  return [
    { lat: north, lon: west },
    { lat: north, lon: east },
    { lat: south, lon: west },
  ];
}

/** The part of its size by which a pin may lie beside a picture and still be on it, because coordinates are rounded. */
const EDGE = 0.01;

/**
 * Lays the hunt's picture between three corners. The stops of a plan get their coordinates. If the picture was aligned
 * before, the pins on it stay on their features, unless `movesPins` is false because they were measured on the ground.
 */
export function alignPicture(document: JsonObject, corners: Point[], movesPins = true): JsonObject {
  const before = pictureCorners(document);
  function follow(point: Point): Point {
    const spot = onPicture(before!, point);
    const isOnPicture = [spot.x, spot.y].every((fraction) => fraction >= -EDGE && fraction <= 1 + EDGE);
    return isOnPicture ? places.rounded(onGround(corners, spot)) : point;
  }
  const hasMoved = before?.some((corner, i) => !places.samePoint(corner, corners[i]));
  const moved = hasMoved && movesPins ? moveAllPlaces(document, follow) : document;

  return {
    ...mapItems(moved, 'clues', (clue) => withoutSettledReview(document, clue, places.placeOnGround(clue, corners))),
    map: { ...asObject(document.map), bounds: undefined, corners: corners.map((corner) => ({ ...corner })) },
  };
}
