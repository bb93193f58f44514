import { distance, type Point } from '../../map/geometry';
import { groups } from './items';
import { asList, asObject, type JsonObject } from './json';
import { pinOf, pointOf } from './places';
import { placedStation } from './stations';

/**
 * Returns the places of the clues in the order of the list, and the meters of the straight lines between them. There is
 * no route with fewer than two places, or if divisions have courses of their own.
 */
export function routeOf(document: JsonObject): { points: Point[]; meters: number } | undefined {
  if (asList(document.divisions).some((division) => asObject(division).rounds)) return undefined;

  const clues = groups(document).flatMap((group) => group.clues);
  const points = clues.flatMap((clue) => pinOf(clue) ?? pointOf(placedStation(document, clue)) ?? []);
  const meters = points.slice(1).reduce((sum, to, i) => sum + distance(points[i]!, to), 0);
  return meters > 0 ? { points, meters } : undefined;
}
