/** The geometry of pictures: plans, and those that are placed by three corners. */

import type { Hunt } from '../data/model';
import type { Point } from './geometry';

/** Fractions of a picture's width and height, from its top left. */
export interface PlanPoint {
  x: number;
  y: number;
}

/** Returns the picture of a map that has no coordinates. */
export function planOf(map: Hunt['map']): string | undefined {
  return map?.bounds?.length || map?.corners?.length ? undefined : map?.image || undefined;
}

/** Returns a place in the coordinates of a MapCanvas that shows a plan. */
export function onPlan({ x, y }: Partial<PlanPoint> = {}): Point | undefined {
  return x === undefined || y === undefined ? undefined : { lat: -y, lon: x };
}

/** The inverse of onPlan. A place beside the plan moves to its edge. */
export function fromPlan({ lat, lng }: { lat: number; lng: number }): PlanPoint {
  const fraction = (value: number) => Number(Math.min(1, Math.max(0, value)).toFixed(4));
  return { x: fraction(lng), y: fraction(-lat) };
}

/** Returns where a point of a picture lies, given its top left, top right and bottom left corner. */
export function onGround([origin, right, bottom]: Point[], { x, y }: PlanPoint): Point {
  const along = (axis: keyof Point) => (1 - x - y) * origin![axis] + x * right![axis] + y * bottom![axis];
  return { lat: along('lat'), lon: along('lon') };
}

/** The inverse of onGround. For a point beside the picture, a fraction is below 0 or above 1. */
export function onPicture([origin, right, bottom]: Point[], point: Point): PlanPoint {
  const cross = (a: Point, b: Point) =>
    (a.lon - origin!.lon) * (b.lat - origin!.lat) - (a.lat - origin!.lat) * (b.lon - origin!.lon);
  const area = cross(right!, bottom!);
  return { x: cross(point, bottom!) / area, y: cross(right!, point) / area };
}

/** Whether three corners, in the order of onGround, flip a picture over. */
export function isMirrored(corners: Point[]): boolean {
  const [origin, right, bottom] = corners as [Point, Point, Point];
  return (bottom.lon - origin.lon) * (right.lat - origin.lat) <= (bottom.lat - origin.lat) * (right.lon - origin.lon);
}

/** The shape of a picture that cannot be loaded, or has no size. */
const DEFAULT_ASPECT = 4 / 3;

/** Returns a picture's width divided by its height. */
export function aspectOf(url: string): Promise<number> {
  return new Promise((resolve) => {
    const image = new Image();
    image.onload = () => resolve(image.naturalWidth / image.naturalHeight || DEFAULT_ASPECT);
    image.onerror = () => resolve(DEFAULT_ASPECT);
    image.src = url;
  });
}
