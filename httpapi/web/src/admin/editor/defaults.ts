/**
 * The settings that the console gives a new hunt. A hunt file has other defaults, which must never change. A hunt that
 * is made from a list gets the settings of its play from the server's importer.
 */

import { language } from '../../i18n';
import { defaultZone } from '../data';
import { asObject, type JsonObject } from './json';
import { clockDefaults } from './places';

/** The points of a clue that is added in the editor. */
export const DEFAULT_POINTS = 10;

/** The rule of a quiz. With more attempts, a team would simply try each choice, or each word that might fit. */
export const ONE_ATTEMPT = { limit: 1, then: 'continue' };

/** Returns a document as a draft, with a time zone, a period of retention and a grace period unless it has them. */
export function withDefaults(document: JsonObject): JsonObject {
  return {
    time_zone: defaultZone(),
    ...document,
    privacy: { retain: '90d', ...asObject(document.privacy) },
    // No clock is added to a document without one, because a clock makes the finish end a team's play.
    clock: document.clock && { ...clockDefaults(document), ...asObject(document.clock) },
    state: 'draft',
  };
}

/** Makes a hunt's answers forgiving. That needs its language, for which the default is that of the console. */
export function withForgiving(document: JsonObject, written: string = language): JsonObject {
  return { ...document, matching: 'forgiving', languages: document.languages ?? [written] };
}

/** The templates in which a guess that is almost right is wrong, and whose organizers write their own solutions. */
const CONTESTS = ['ctf', 'interactive', 'puzzle-hunt'];

/** Returns a template with the settings of a new hunt that suit it. */
export function withTemplateSettings(name: string, document: JsonObject): JsonObject {
  if (CONTESTS.includes(name)) return { ...document, shuffle: true };
  return {
    ...withForgiving(document, 'en'),
    on_typo: name === 'school-yard' ? 'accept' : 'ask', // a child's typo would cost a point
    shuffle: name === 'city-trail' ? undefined : true, // its options are times of day, in their order
    show_answers: true,
    ...(name === 'school-yard' && { leaderboard: 'none' }), // pupils do not see each other's scores
  };
}
