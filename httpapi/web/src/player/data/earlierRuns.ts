/** A tablet may pass from one class to the next. The page of an earlier run would then show its solutions. */

import { api, baseUrl } from '../../data/api';
import { openChannel } from '../../data/browser';
import type { StoredEntry } from '../../data/entries';
import type { Hunt } from '../../data/model';
import { deletePack } from '../../data/offline';
import { lastRun } from '../../data/runs';
import { teamIdentity, type Snapshot } from '../../data/snapshot';
import { withDatabase } from '../../data/storage';
import { forgetStored } from '../../data/stored';

/** Returns the name of the channel on which a hunt's tabs announce a new session. The message true means a sign-out. */
export const sessionChannel = (hunt: string) => `cairn session ${baseUrl} ${hunt}`;

/** Returns the owner of a team's entries in the outbox. */
export const outboxOwner = (hunt: string, identity?: string) => `${baseUrl} ${hunt} ${identity}`;

const seriesOf = (hunt: Hunt) => hunt.series ?? hunt.id;

/** Reports whether this browser has joined another run of the hunt since. */
export function hasJoinedOtherRun(hunt: Hunt): boolean {
  return (lastRun(seriesOf(hunt)) ?? hunt.id) !== hunt.id;
}

/**
 * Signs out of the runs of a hunt that precede the run that was joined last, except those with unsent guesses. It
 * never rejects: after a failure, the page of an earlier run calls it again.
 */
export async function leaveEarlierRuns(hunt: Hunt): Promise<void> {
  const last = lastRun(seriesOf(hunt));
  if (!last) return;

  const ofThisServer = () => IDBKeyRange.bound(`${baseUrl} `, `${baseUrl} \uffff`);
  const snapshots: Snapshot[] = await withDatabase((db) => db.getAll('state', ofThisServer())).catch(() => []);
  const runs = snapshots.flatMap(({ state }) =>
    state?.hunt && seriesOf(state.hunt) === seriesOf(hunt) ? [{ ...state.hunt, team: state.team }] : [],
  );

  const lastNumber = [hunt, ...runs].find(({ id }) => id === last)?.run ?? 1;
  const earlier = runs.filter(({ run = 1, team }) => team && run < lastNumber);
  await Promise.allSettled(earlier.map(({ id, team }) => leaveUnlessSending(id, teamIdentity(team))));
}

async function leaveUnlessSending(hunt: string, identity?: string): Promise<void> {
  const owner = outboxOwner(hunt, identity);
  const entries: StoredEntry[] = await withDatabase((db) => db.getAllFromIndex('outbox', 'owner', owner));
  if (entries.some(({ status }) => status === 'queued')) return;

  await api.DELETE('/v1/session', { params: { query: { hunt } } });

  // Without a connection, the page would start from what is stored.
  await withDatabase(async (db) => {
    await db.delete('state', `${baseUrl} ${hunt}`);
    await Promise.all(entries.flatMap(({ key }) => [db.delete('outbox', key), db.delete('photos', key)]));
  });
  await deletePack(hunt);
  forgetStored(`${hunt}/`);

  const sent = new AbortController();
  openChannel(sessionChannel(hunt), () => {}, sent.signal)(true);
  sent.abort();
}
