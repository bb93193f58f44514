/** Distances and bearings for display. The server judges positions. */

export interface Point {
  lat: number;
  lon: number;
}

// WGS84: the equatorial radius in meters, and the square of the eccentricity.
const A = 6_378_137;
const E2 = 0.00669437999014;
const MEAN_RADIUS = 6_371_009;
const FLAT_LIMIT = 50_000;
const RAD = Math.PI / 180;

/**
 * Returns the distance in meters. Nearby points are projected on a plane with the ellipsoid's radii at their middle
 * latitude, because a sphere is off by up to 0.6 %, which would disagree with the server at the edge of a radius.
 */
export function distance(a: Point, b: Point): number {
  const dLat = (b.lat - a.lat) * RAD;
  const dLon = (((b.lon - a.lon + 540) % 360) - 180) * RAD;
  const haversine = Math.sin(dLat / 2) ** 2 + Math.cos(a.lat * RAD) * Math.cos(b.lat * RAD) * Math.sin(dLon / 2) ** 2;
  const spherical = 2 * MEAN_RADIUS * Math.asin(Math.min(1, Math.sqrt(haversine)));
  if (spherical > FLAT_LIMIT) return spherical;
  const middle = ((a.lat + b.lat) / 2) * RAD;
  const w = 1 - E2 * Math.sin(middle) ** 2;
  return Math.hypot((dLat * A * (1 - E2)) / w ** 1.5, (dLon * A * Math.cos(middle)) / Math.sqrt(w));
}

/** Returns the initial bearing from a to b, in degrees clockwise from north. */
export function bearing(a: Point, b: Point): number {
  const [from, to, dLon] = [a.lat * RAD, b.lat * RAD, (b.lon - a.lon) * RAD];
  const east = Math.sin(dLon) * Math.cos(to);
  const north = Math.cos(from) * Math.sin(to) - Math.sin(from) * Math.cos(to) * Math.cos(dLon);
  return (Math.atan2(east, north) / RAD + 360) % 360;
}

/** Returns the nearest of the eight compass points: 0 is north, 1 northeast, and so on. */
export function compassPoint(degrees: number): number {
  return Math.round(degrees / 45) % 8;
}
