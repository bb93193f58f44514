/** What a rehearsal is given, and where its findings lead. */

import type { Schemas, Team } from '../../data/model';
import { indexOf, selectionParameters, subjectOf } from './items';
import { asList, asObject, type JsonObject } from './json';

export type Finding = Schemas['Finding'];
export type Rehearsal = Schemas['Rehearsal'];

/** Returns what a rehearsal needs of the teams that will play. It omits a division that the draft lacks. */
export function rehearsedTeams(document: JsonObject, teams: Partial<Team>[]) {
  const declared = asList(document.divisions).map((division) => asObject(division).id);
  return teams
    .filter(({ kind, status }) => kind !== 'test' && status !== 'disqualified')
    .map(({ starts_at, time_limit, division }) => ({
      starts_at,
      time_limit,
      division: declared.includes(division) ? division : undefined,
    }));
}

/** Returns the path of the setting to change, or else of the finding's clue, or "". */
export function pathOf(document: JsonObject, { path, clue }: Finding): string {
  const index = indexOf(document, 'clues', clue ?? '');
  return path || (index < 0 ? '' : `clues[${index}]`);
}

/** Returns the console's address that opens the editor at a path of the document. */
export function settingLink(hunt: string, document: JsonObject, path: string): string {
  const { list, id } = subjectOf(document, path);
  return `h/${hunt}/build?${new URLSearchParams({ [selectionParameters[list]]: id, view: 'edit', field: path })}`;
}
