/** The data of the big screen, which has no team. It reads again what the hunt's events announce. */

import { api, body } from '../data/api';
import { pageLifetime, useObservable, useQuery } from '../data/live';
import type { Connection, Hunt, Live } from '../data/model';
import { huntId } from '../data/page';
import { EventStream } from '../data/stream';

// It always asks for the public view: a projector that an organizer has signed in must not show frozen play.
export const events = new EventStream(huntId, pageLifetime, '?view=public');

export function useConnection(): Connection {
  return useObservable(events.connection);
}

export function useHunt(): Live<Hunt> {
  return useQuery<Hunt>('', events, {
    read: () => body(api.GET('/v1/hunts/{hunt}', { params: { path: { hunt: huntId } } })),
    changedBy: 'hunt',
    spacing: 1000,
    isOlder: (a, b) => a.version < b.version,
  });
}
