import type { Schemas, Team } from '../../data/model';
import { editor as editorText } from '../../i18n/console';
import { api, asApiError, body, readHunt, refresh } from '../data';
import { LONG_TIMEOUT, withTimeout } from '../data/api';
import { awaitsUpgrade, isUnknownToOldNode } from '../data/errors';
import { firstTeams } from '../teams/FirstTeams';
import { toast } from '../ui';
import { CodeLists } from './codes';
import type { Server } from './editor';
import { rehearsedTeams, type Rehearsal } from './findings';
import { asObject, type JsonObject, type Value } from './json';

export function validate(source: JsonObject | string): Promise<Schemas['Validation']> {
  const yaml = { headers: { 'Content-Type': 'application/yaml' }, bodySerializer: () => source };
  return body(api.POST('/v1/hunts:validate', { body: source as never, ...(typeof source === 'string' && yaml) }));
}

/**
 * Creates a hunt. Until an upgrade is finalized, a hunt gets the latest defaults only if it states their version, so
 * the server is asked for that. A node that is not upgraded yet knows no versions, and rejects the field.
 *
 * The names of its first teams are separated by commas. Several lines can have a header, columns or names such as
 * "Lovelace, Ada", so they go to the dialog that reads and previews lists.
 */
export async function createHunt(document: JsonObject, teams = '') {
  const isList = /[\n\t]/.test(teams.trim());
  const names = new Set(isList ? [] : teams.split(/[,;]/).flatMap((name) => name.trim() || []));
  const post = (defaults: Value) => createWithTeams({ ...document, defaults }, [...names]);

  const version = document.defaults ?? versionIn(await validate({}));
  const created = await post(version).catch((cause) => {
    if (version === undefined || !awaitsUpgrade(asApiError(cause).problem)) throw cause;
    return post(undefined);
  });
  if (!created.data!.defaults) toast(editorText.create.defaultsPending, { tone: 'bad' });
  if (isList) firstTeams.set({ hunt: created.data!.id, list: teams });
  return created;
}

/** Creates a hunt and its teams in one request, or in several on a node that awaits its upgrade. It can be repeated. */
async function createWithTeams(document: JsonObject, names: string[]) {
  const post = (teams?: string) =>
    api.POST('/v1/hunts', { params: { query: { teams } }, body: document as never, ...withTimeout(LONG_TIMEOUT) });
  try {
    return await post(names.join() || undefined);
  } catch (cause) {
    if (names.length === 0 || !asApiError(cause).problem.errors?.some(isUnknownToOldNode)) throw cause;
  }

  const created = await post();
  for (const [i, name] of names.entries()) {
    const id = `team-${i + 1}`;
    const params = { path: { hunt: created.data!.id }, header: { 'Idempotency-Key': id } };
    await api.POST('/v1/hunts/{hunt}/teams', { params, body: { id, name } });
  }
  return created;
}

/** Returns the version of the defaults with which the server has checked a document. */
export const versionIn = ({ defaults }: Schemas['Validation']) => asObject(defaults as JsonObject).defaults;

/** Returns the current statistics of a hunt, or undefined if they cannot be read. */
export function readStats(hunt: string): Promise<Schemas['Stats'] | undefined> {
  const params = { path: { hunt }, query: { consistency: 'strong' as const } };
  return body(api.GET('/v1/hunts/{hunt}/stats', { params })).catch(() => undefined);
}

/** Reports whether any team has guessed or scanned. If that cannot be read, it assumes so. */
export function hasGuesses(hunt: string): Promise<boolean> {
  const params = { path: { hunt }, query: { page_size: 1, consistency: 'strong' as const } };
  return body(api.GET('/v1/hunts/{hunt}/submissions', { params })).then(
    ({ submissions, next_page_token }) => submissions.length > 0 || !!next_page_token,
    () => true,
  );
}

/** The most teams that a rehearsal gets. */
const MAX_REHEARSED_TEAMS = 1000;

export async function readTeams(hunt: string): Promise<Team[]> {
  const params = { path: { hunt }, query: { page_size: MAX_REHEARSED_TEAMS } };
  return (await body(api.GET('/v1/hunts/{hunt}/teams', { params }))).teams;
}

/** Plays a valid document with simulated teams, which have the starts, divisions and limits of the given ones. */
export function rehearse(document: JsonObject, teams: Team[]): Promise<Rehearsal> {
  const rehearsal = { document: new CodeLists().abridge(document) as never, teams: rehearsedTeams(document, teams) };
  return body(api.POST('/v1/hunts:rehearse', { body: rehearsal, ...withTimeout(LONG_TIMEOUT) }));
}

/** Returns a document with a new start, with which all of its other times have moved. Nothing is stored. */
export async function reschedule(document: JsonObject, start: Omit<Schemas['NewSchedule'], 'document'>) {
  const request = { document: document as never, ...start };
  const moved = await body(api.POST('/v1/hunts:reschedule', { body: request, ...withTimeout(LONG_TIMEOUT) }));
  return { document: moved.document as JsonObject, otherTimes: moved.other_times };
}

/** Returns the API as the editor of a hunt uses it. */
export function serverOf(hunt: string): Server {
  return {
    validate,
    async read() {
      const current = await readHunt(hunt);
      const { document, defaults } = current.hunt;
      return { document: document as JsonObject, defaults: defaults as JsonObject, etag: current.etag };
    },
    async write({ document, etag }) {
      const params = { path: { hunt }, header: { 'If-Match': etag } };
      const request = { params, body: document as never, ...withTimeout(LONG_TIMEOUT) };
      const { data, response } = await api.PUT('/v1/hunts/{hunt}', request);
      refresh();
      return {
        document: data!.document as JsonObject,
        defaults: data!.defaults as JsonObject,
        etag: response.headers.get('ETag') ?? '',
        warnings: data!.warnings ?? [],
        rejudge: data!.rejudge,
      };
    },
  };
}
