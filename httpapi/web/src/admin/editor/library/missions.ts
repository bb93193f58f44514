/** The library of photo missions. Only its dialog imports it, so it loads on demand. */

import { language } from '../../../i18n';
import { newId } from '../items';
import type { JsonObject } from '../json';
import { fromLanguages } from '../languages';
import city from './missions/city.json';
import family from './missions/family.json';
import office from './missions/office.json';
import school from './missions/school.json';
import wedding from './missions/wedding.json';

export interface Mission {
  /** 10 for something to spot, 20 for a search or a pose, and 30 for a scene that takes preparation. */
  points: number;
  /** By language. Teams of all languages have the same task, each in its own idiom. */
  task: Record<string, string>;
}

/**
 * No mission asks teams to climb, drink, buy, step into a road or photograph a stranger. No mission of a school trip
 * needs a pupil's face.
 */
export const MISSIONS = { wedding, office, school, family, city } satisfies Record<string, Mission[]>;

export type Occasion = keyof typeof MISSIONS;

/** Returns a mission's task in those of a hunt's languages that the library has, or else in the console's. */
export function taskIn({ task }: Mission, languages: string[]) {
  const texts = Object.fromEntries(languages.map((code) => [code, task[code.split('-')[0]!]]));
  return fromLanguages(texts, languages) ?? task[language] ?? task.en;
}

export function clueOf(mission: Mission, languages: string[]): JsonObject {
  return {
    id: newId('clue', 8),
    prompt: taskIn(mission, languages),
    points: mission.points,
    answers: [{ kind: 'photo' }],
  };
}
