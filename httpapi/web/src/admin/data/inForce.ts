/**
 * A stored document has only what the organizer wrote, and the server reports the values of its defaults beside it.
 * Pages and forms work on the document "in force", which has both. In that form a setting that is off is absent, so a
 * form turns it off by removing it. This file converts between the two forms, and knows no default.
 */

import {
  asList,
  asObject,
  equal,
  getIn,
  isObject,
  setIn,
  type Json,
  type JsonObject,
  type Value,
} from '../editor/json';

/** The version of the defaults under which an absent setting is off. */
export const FIRST_DEFAULTS = 1;

/** How a document says that a setting is off, by the setting's path. Without that, a default could turn it on. */
type OffValues = Record<string, Json>;

const HUNT: OffValues = {
  matching: 'strict',
  on_typo: 'accept',
  spelling: 'loose',
  notation: 'basic',
  misses: 'charged',
  'attempts.cooldown': { after: 10 }, // an absent cooldown is the usual wait, which has no word of its own
  penalties_in: 'elapsed',
  shuffle: false,
  show_answers: false,
  verdicts: 'at_once',
  solutions: 'on_close',
  leaderboard: 'shown',
  'photos.slideshow': false,
  'photos.album': false,
  'photos.size': 'screen',
  solo: false,
  registration: 'closed',
  registration_code: 'none',
  order: 'any',
  skip: 'none',
  offline: 'none',
  'clock.start': 'hunt',
  'clock.offline_times': 'arrival',
};

/** A clue's forms write its settings out, because an absent one is inherited from the hunt. */
const ITEMS: Record<string, OffValues> = { clues: {}, prizes: { per_address: 'none' } };

/** The objects whose fields have defaults one by one. Any other object is a single value. */
const GROUPS = ['attempts', 'clock', 'photos'];

/** Returns the version of a hunt's defaults. A node of version 2.1 reports none. */
export function versionOf(written: JsonObject, defaults: JsonObject = {}): number {
  return Number(written.defaults ?? defaults.defaults ?? FIRST_DEFAULTS);
}

/** Returns the paths of the settings in the defaults of a hunt, a clue or a prize. */
function pathsOf({ id, defaults, clues, prizes, ...filled }: JsonObject): string[] {
  return Object.entries(filled).flatMap(([field, value]) =>
    GROUPS.includes(field) ? Object.keys(asObject(value)).map((inner) => `${field}.${inner}`) : field,
  );
}

const get = (owner: JsonObject, path: string) => getIn(owner, path.split('.'));
const put = (owner: JsonObject, path: string, value: Value) =>
  equal(get(owner, path), value) ? owner : asObject(setIn(owner, path.split('.'), value));
const byId = (list: Value) => new Map(asList(list).map((item) => [asObject(item).id, asObject(item)]));

function fill(written: JsonObject, filled: JsonObject, off: OffValues): JsonObject {
  let result = written;
  for (const path of pathsOf(filled))
    if (get(written, path) === undefined) result = put(result, path, get(filled, path));
  for (const path in off) if (get(written, path) === off[path]) result = put(result, path, undefined);
  return result;
}

/** Returns a document with the values of some defaults, where it has none of its own. */
export function withValues(
  written: JsonObject,
  defaults: JsonObject,
  hunt: OffValues = {},
  items = {} as typeof ITEMS,
) {
  let result = fill(written, defaults, hunt);
  for (const list of Object.keys(ITEMS)) {
    const [filled, all] = [byId(defaults[list]), written[list]];
    const fillItem = (item: Json) => (isObject(item) ? fill(item, filled.get(item.id) ?? {}, items[list] ?? {}) : item);
    if (Array.isArray(all)) result = { ...result, [list]: all.map(fillItem) };
  }
  return result;
}

/** Returns the document in force. It states the first defaults, so that it means the same to the server. */
export function inForce(written: JsonObject, defaults: JsonObject = {}): JsonObject {
  if (versionOf(written, defaults) === FIRST_DEFAULTS) return withValues(written, defaults);
  return { ...withValues(written, defaults, HUNT, ITEMS), defaults: FIRST_DEFAULTS };
}

/** Reports whether a setting can apply. If it cannot, turning it off would only keep its default from returning. */
function applies(path: string, owner: JsonObject): boolean {
  if (path === 'registration_code') return owner.registration === 'open';
  return path !== 'per_address' || owner.clue !== undefined;
}

/** Carries the change of a hunt, a clue or a prize in force over to what the organizer has written. */
function writeBack(written: JsonObject, shown: JsonObject, changed: JsonObject, filled: JsonObject, off: OffValues) {
  if (changed === shown) return written;

  let result = changed;
  for (const path of new Set([...pathsOf(filled), ...Object.keys(off)])) {
    const value = get(changed, path);
    const isClockRemoved = path.startsWith('clock.') && !changed.clock;
    if (isClockRemoved) continue;
    if (equal(value, get(shown, path))) result = put(result, path, get(written, path));
    else if (value === undefined && applies(path, changed)) result = put(result, path, off[path]);
  }

  // An empty clock is a clock, so it stays unless only the defaults have brought it.
  for (const group of GROUPS) {
    const isLeftOver = equal(result[group], {}) && !written[group] && (group !== 'clock' || shown.clock);
    if (isLeftOver) result = put(result, group, undefined);
  }
  return result;
}

/** Returns what the organizer has written, once `shown`, which is that document in force, has become `changed`. */
export function asWritten(written: JsonObject, defaults: JsonObject = {}, shown: JsonObject, changed: JsonObject) {
  const isFirst = versionOf(written, defaults) === FIRST_DEFAULTS;
  let result = put(writeBack(written, shown, changed, defaults, isFirst ? {} : HUNT), 'defaults', written.defaults);

  for (const [list, off] of Object.entries(ITEMS)) {
    const [before, after, filled] = [asList(shown[list]), changed[list], byId(defaults[list])];
    if (!Array.isArray(after)) continue;

    const positions = new Map(before.map((item, i) => [asObject(item).id, i]));
    const writeItem = (item: Json, i: number): Json => {
      // An item that has not moved may have a new id, or one that another item has too.
      const id = asObject(item).id;
      const isInPlace = item === before[i] || (!positions.has(id) && after.length === before.length);
      const at = isInPlace ? i : (positions.get(id) ?? -1);
      const was = before[at];
      if (!isObject(item) || !isObject(was)) return item;
      return writeBack(asObject(asList(written[list])[at]), was, item, filled.get(was.id) ?? {}, isFirst ? {} : off);
    };
    result = { ...result, [list]: after.map(writeItem) };
  }
  return result;
}

/** These decide who gets in, what others see, and how teams get on, so other defaults must not change them unasked. */
const KEPT_ON_MOVE = ['registration', 'leaderboard', 'order', 'skip', 'offline', 'photos.slideshow', 'photos.album'];

/** Moves a hunt to a later version of the defaults, whose values for that hunt are given. */
export function movedTo(written: JsonObject, defaults: JsonObject): JsonObject {
  const changing = KEPT_ON_MOVE.filter((path) => get(written, path) === undefined && get(defaults, path) !== undefined);
  return changing.reduce((all, path) => put(all, path, HUNT[path]), put(written, 'defaults', defaults.defaults));
}
