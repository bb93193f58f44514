/** The hunt of the current route, and the user's role in it. */

import { createContext, use, useEffect, useState } from 'preact/compat';
import { ApiError, asApiError, body } from '../../data/api';
import { useObservable } from '../../data/live';
import type { Connection, Hunt, Live } from '../../data/model';
import { EventStream } from '../../data/stream';
import { hunts as text } from '../../i18n/console';
import type { JsonObject } from '../editor/json';
import { api, LONG_TIMEOUT, withTimeout } from './api';
import { asWritten, inForce } from './inForce';
import { NEVER, refresh, updates, useQuery } from './query';
import { checkSession, session, type Staff } from './session';

export type HuntDocument = NonNullable<Hunt['document']>;

export const CurrentHunt = createContext<Hunt | undefined>(undefined);

/** Returns the current hunt, which is kept up to date. Its document is that in force, and a judge gets none. */
export function useHunt(): Hunt {
  return use(CurrentHunt)!;
}

/** Returns what a user is in a hunt. In a hunt to which it was invited, a creator is like any other colleague. */
export function staffIn(staff: Staff, hunt?: Hunt): Staff {
  if (staff.role !== 'creator' || !hunt || hunt.owner === staff.owner) return staff;
  return { ...staff, role: hunt.document ? 'organizer' : 'judge', hunt: hunt.id, invited: true, quota: undefined };
}

/** Returns the signed-in user, with its role in the current hunt. Pages are mounted only while there is one. */
export function useStaff(): Staff {
  return staffIn(useObservable(session).staff!, use(CurrentHunt));
}

/** The most hunts that the console reads at once. A cluster can hold a million. */
export const MAX_HUNTS = 1000;

interface HuntFilter {
  /** A part of the id or the title. */
  search?: string;
  /** The id of an owner. Only an admin may use it. */
  owner?: string;
}

/** Returns the newest hunts that the user may see, without their documents. */
export async function readHunts(filter: HuntFilter = {}, limit = MAX_HUNTS): Promise<Hunt[]> {
  const hunts: Hunt[] = [];
  for (let token: string | undefined; ;) {
    const size = Math.min(limit - hunts.length, MAX_HUNTS);
    const query = { ...filter, order: 'newest', page_size: size, page_token: token } as const;
    const page = await body(api.GET('/v1/hunts', { params: { query } }));
    hunts.push(...page.hunts);
    token = page.next_page_token;
    if (!token || hunts.length >= limit) return hunts;
  }
}

/** Returns the document of a hunt with the values of its defaults. */
export const documentInForce = ({ document, defaults }: Hunt) =>
  document && (inForce(document as JsonObject, defaults as JsonObject) as HuntDocument);

/** Returns a hunt as it is stored, with the ETag of its version. */
export async function readHunt(id: string): Promise<{ hunt: Hunt; etag: string }> {
  const { data, response } = await api.GET('/v1/hunts/{hunt}', { params: { path: { hunt: id } } });
  const role = session.get().staff?.role;
  if (!data!.document && role === 'creator') {
    checkSession(); // it is a judge of this hunt, unless its session has ended
  } else if (!data!.document && role !== 'judge') {
    // The server ignores a cookie that is not valid for the hunt, and responds with the public view.
    checkSession();
    throw new ApiError({ type: 'about:blank', title: 'Forbidden', status: 403, code: 'forbidden' });
  }
  return { hunt: data!, etag: response.headers.get('ETag') ?? '' };
}

/** Replaces the version that has the ETag. The error is precondition_failed if there is a newer one. */
export async function writeHunt(id: string, document: HuntDocument, etag: string): Promise<Hunt> {
  const params = { path: { hunt: id }, header: { 'If-Match': etag } };
  const options = { params, body: document as never, ...withTimeout(LONG_TIMEOUT) };
  const hunt = await body(api.PUT('/v1/hunts/{hunt}', options));
  refresh();
  return hunt;
}

const MAX_EDIT_ATTEMPTS = 5;

/**
 * Applies a change to the latest document in force, in place, and saves it. If another editor saves first, the change
 * is applied again to that version, so neither edit is lost.
 */
export async function editHunt(id: string, change: (document: HuntDocument) => unknown): Promise<Hunt> {
  for (let attempt = 1; ; attempt++) {
    const { hunt, etag } = await readHunt(id);
    const [written, defaults] = [hunt.document as JsonObject, hunt.defaults as JsonObject];
    const shown = inForce(written, defaults);
    const changed = structuredClone(shown);
    await change(changed as HuntDocument);
    try {
      return await writeHunt(id, asWritten(written, defaults, shown, changed) as HuntDocument, etag);
    } catch (error) {
      if (asApiError(error).code !== 'precondition_failed' || attempt === MAX_EDIT_ATTEMPTS) throw error;
    }
  }
}

/** Lets players join with the registration code, or stops that. Their own codes keep working. */
export function setJoining(id: string, isOpen: boolean): Promise<Hunt> {
  return editHunt(id, (document) => {
    document.registration = isOpen ? 'open' : 'closed';
    document.registration_code = isOpen ? 'generate' : undefined;
  });
}

/** Returns what organizers call a run: its name, or else its number. */
export const nameOfRun = ({ run = 1, run_name }: { run?: number; run_name?: string }) =>
  run_name ?? text.runs.number({ n: run });

/** Returns a hunt's title with the name of its run, because all runs of a hunt have the same title. */
export const titleWithRun = (hunt: Hunt) =>
  hunt.run || hunt.run_name ? `${hunt.title} · ${nameOfRun(hunt)}` : hunt.title;

/** Reads a hunt and opens its event stream. Only the frame calls it, so that a tab has one stream. */
export function useHuntSource(id: string): Live<Hunt | undefined> & { connection?: Connection } {
  const [connection, setConnection] = useState<Connection>();
  const role = session.get().staff?.role;
  useEffect(() => {
    if (!id) return undefined;
    const stop = new AbortController();
    const stream = new EventStream(id, stop.signal, '?session=staff');
    stream.subscribe(updates.emit);
    stream.connection.subscribe(() => {
      if (stop.signal.aborted) return;
      updates.connected = stream.connection.get() === 'live';
      setConnection(stream.connection.get());
    });
    stream.follow(`staff ${role}`);
    return () => {
      stop.abort();
      updates.connected = false;
      setConnection(undefined);
    };
  }, [id, role]);
  async function read() {
    if (!id) return undefined;
    const { hunt } = await readHunt(id);
    return { ...hunt, document: documentInForce(hunt) };
  }
  return { ...useQuery(`${id} ${role}`, read, { on: ['hunt'], spacing: 200, interval: NEVER }), connection };
}
