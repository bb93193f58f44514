import { distance } from '../../map/geometry';
import { onPlan } from '../../map/picture';
import { placeOf, type Place } from '../clues/summary';
import type { Clue, Position } from '../data';
import { DEFAULT_MAX_ACCURACY_M } from '../device/locator';

export interface Pin {
  clue: Clue;
  place: Place;
  number: number;
}

/** Numbers the pins in the order in which the team got them, so that a new one changes no other's number. */
export function pinsOf(clues: Clue[], plan: boolean): Pin[] {
  const unlocked = (clue: Clue) => Date.parse(clue.unlocked_at ?? '') || 0;
  const pins: Pin[] = [];
  for (const clue of [...clues].sort((a, b) => unlocked(a) - unlocked(b))) {
    const point = onPlan(clue.location);
    const place = plan ? point && { ...point, radius: 0, area: false } : placeOf(clue);
    if (place) pins.push({ clue, place, number: pins.length + 1 });
  }
  return pins;
}

/** A pin without a radius is reached within this many meters. */
const NEAR_M = 20;
/** Covers the difference between this page's distances and the server's, in meters. */
const MARGIN_M = 0.5;

/** Whether a position is at a clue's pin or in its search area, and accurate enough to tell. */
export function isAt(clue: Clue, fix: Position): boolean {
  const place = placeOf(clue);
  if (!place || fix.accuracy_m > (clue.max_accuracy_m ?? DEFAULT_MAX_ACCURACY_M)) return false;
  const required = (!place.area && clue.location?.required_within_m) || Infinity;
  return distance(fix, place) + MARGIN_M <= Math.min(place.radius || NEAR_M, required);
}
