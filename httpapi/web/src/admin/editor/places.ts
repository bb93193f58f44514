/** The places of a clue: its location, and those of its answers and nudges. */

import type { Background } from '../../map/background';
import type { Point } from '../../map/geometry';
import { onGround, type PlanPoint } from '../../map/picture';
import {
  asList,
  asNumber,
  asObject,
  asText,
  getIn,
  isObject,
  setIn,
  type Json,
  type JsonObject,
  type Path,
  type Value,
} from './json';

export { linkIn, parsePoint } from './positions';
export type { Point };

/** The server's defaults, in meters. They are only drawn, and shown as placeholders. */
export const DEFAULT_RADIUS_M = 25;
export const DEFAULT_AREA_M = 150;

export function pointOf(value: Value): Point | undefined {
  const [lat, lon] = [asNumber(asObject(value).lat), asNumber(asObject(value).lon)];
  return lat !== undefined && lon !== undefined && Math.abs(lat) <= 90 ? { lat, lon } : undefined;
}

/** Rounds to about 10 cm. */
export function rounded({ lat, lon }: Point): Point {
  return { lat: Number(lat.toFixed(6)), lon: Number(lon.toFixed(6)) };
}

export const samePoint = (a?: Point, b?: Point) => !!a && a.lat === b?.lat && a.lon === b.lon;
export const formatPoint = (point?: Point) => (point ? `${point.lat}, ${point.lon}` : '');

/** Returns the corners of a polygon's outer ring, without the repeated first one. */
export function cornersOf(polygon: Value): Point[] {
  const ring = asList(asList(polygon)[0]).slice(0, -1);
  return ring.flatMap((position) => pointOf({ lon: asList(position)[0], lat: asList(position)[1] }) ?? []);
}

/** Replaces a polygon's outer ring, and keeps its holes. */
export function withCorners(polygon: Value, corners: Point[]): Json {
  return [[...corners, ...corners.slice(0, 1)].map(({ lat, lon }) => [lon, lat]), ...asList(polygon).slice(1)];
}

function guessPaths(clue: JsonObject): Path[] {
  return ['answers', 'nudges'].flatMap((list) => asList(clue[list]).map((_, i) => [list, i]));
}

/** Returns the distinct points of a clue. The first is its pin. */
export function pointsOf(clue: JsonObject): Point[] {
  const points = [['location'], ...guessPaths(clue)].flatMap((path) => pointOf(getIn(clue, path)) ?? []);
  return points.filter((point, i) => points.findIndex((other) => samePoint(point, other)) === i);
}

export interface Circle extends Point {
  radius: number;
  kind: 'answer' | 'area' | 'presence';
  /** Of the radius, in the clue. */
  path: Path;
}

export function circlesOf(clue: JsonObject): Circle[] {
  const location = asObject(clue.location);
  const pin = pointsOf(clue)[0];
  const circle = (kind: Circle['kind'], center: Point | undefined, path: Path, fallback?: number): Circle[] => {
    const radius = asNumber(getIn(clue, path)) ?? fallback;
    return center && radius && radius > 0 ? [{ ...center, radius, kind, path }] : [];
  };
  const area = location.show === 'area' ? (pointOf(location.center) ?? pin) : undefined;
  return [
    ...guessPaths(clue).flatMap((at) =>
      circle('answer', pointOf(getIn(clue, at)), [...at, 'radius_m'], DEFAULT_RADIUS_M),
    ),
    ...circle('area', area, ['location', 'radius_m'], DEFAULT_AREA_M),
    ...circle('presence', pin, ['location', 'required_within_m']),
    ...circle('presence', pin, ['arrive', 'within_m']),
  ];
}

export function polygonsOf(clue: JsonObject): { corners: Point[]; path: Path }[] {
  return guessPaths(clue)
    .map((at) => ({ corners: cornersOf(getIn(clue, [...at, 'polygon'])), path: [...at, 'polygon'] }))
    .filter(({ corners }) => corners.length > 0);
}

/** Returns where a clue is drawn: its first point, or the middle of its first polygon. */
export function pinOf(clue: JsonObject): Point | undefined {
  const corners = polygonsOf(clue)[0]?.corners;
  const mean = (axis: keyof Point) => corners!.reduce((sum, corner) => sum + corner[axis], 0) / corners!.length;
  return pointsOf(clue)[0] ?? (corners && { lat: mean('lat'), lon: mean('lon') });
}

/** Maps every point of a clue. A location that moves loses the center of its search area, which the server chooses. */
export function mapPoints(clue: JsonObject, change: (point: Point) => Point): JsonObject {
  function place(value: Json): Json {
    if (!isObject(value)) return value;
    const from = pointOf(value);
    if (from) return samePoint(from, change(from)) ? value : { ...value, ...change(from), center: undefined };
    if (!value.polygon) return value;
    const position = (at: Json): Json => {
      const corner = pointOf({ lon: asList(at)[0], lat: asList(at)[1] });
      return corner ? [change(corner).lon, change(corner).lat] : at;
    };
    return { ...value, polygon: asList(value.polygon).map((ring) => asList(ring).map(position)) };
  }
  const { location, answers, nudges } = clue;
  return {
    ...clue,
    location: location && place(location),
    answers: answers && asList(answers).map(place),
    nudges: nudges && asList(nudges).map(place),
  };
}

/** Moves everything that is at one point, so that a pin and its check-in stay together. */
export function movePoint(clue: JsonObject, from: Point, to: Point): JsonObject {
  return mapPoints(clue, (point) => (samePoint(point, from) ? to : point));
}

/** Moves a clue's pin, or gives it one, which check-ins without a place then share. */
export function placeClue(clue: JsonObject, to: Point): JsonObject {
  const from = pointsOf(clue)[0];
  if (from) return movePoint(clue, from, to);
  const place = (answer: Json) =>
    isObject(answer) && answer.kind === 'geo' && !answer.polygon ? { ...answer, ...to } : answer;
  return { ...clue, location: { ...asObject(clue.location), ...to }, answers: asList(clue.answers).map(place) };
}

export function backgroundOf(document: JsonObject): Background {
  const map = asObject(document.map);
  const corners = asList(map.corners).flatMap((corner) => pointOf(corner) ?? []);
  return {
    tiles: asText(map.tiles),
    pmtiles: asText(map.pmtiles),
    image: asText(map.image),
    attribution: asText(map.attribution),
    bounds: asList(map.bounds).flatMap((edge) => asNumber(edge) ?? []),
    corners: corners.length === 3 ? corners : undefined,
  };
}

export function planPointOf(clue: JsonObject): PlanPoint | undefined {
  const { x, y } = asObject(clue.location);
  return typeof x === 'number' && typeof y === 'number' ? { x, y } : undefined;
}

/** Puts a clue's pin on the plan, which cannot show a search area. */
export function placeOnPlan(clue: JsonObject, to: PlanPoint): JsonObject {
  const old = asObject(clue.location);
  const show = old.show === 'area' ? undefined : old.show;
  return { ...clue, location: { ...old, ...to, show, radius_m: undefined, center: undefined } };
}

/** Replaces a clue's place on a plan with its coordinates, once the plan has corners. */
export function placeOnGround(clue: JsonObject, corners: Point[]): JsonObject {
  const point = planPointOf(clue);
  if (!point) return clue;
  const location = { ...asObject(clue.location), x: undefined, y: undefined };
  return placeClue({ ...clue, location }, pointsOf(clue)[0] ?? rounded(onGround(corners, point)));
}

/** Sets the radius of a circle. A search area loses its center, which may no longer fit. */
export function withRadius(clue: JsonObject, { kind, path }: Pick<Circle, 'kind' | 'path'>, radius: Value): JsonObject {
  const changed = setIn(clue, path, radius);
  return asObject(kind === 'area' ? setIn(changed, ['location', 'center'], undefined) : changed);
}

/** Returns the function that moves a group of points from one center to another, keeping distances in meters. */
export function translation(from: Point, to: Point): (point: Point) => Point {
  const stretch = Math.cos((from.lat * Math.PI) / 180) / Math.cos((to.lat * Math.PI) / 180);
  return ({ lat, lon }) => rounded({ lat: to.lat + lat - from.lat, lon: to.lon + (lon - from.lon) * stretch });
}
