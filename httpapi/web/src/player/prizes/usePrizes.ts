import { api, body } from '../../data/api';
import { NO_EVENTS, useQuery } from '../../data/live';
import { huntId, type Schemas } from '../data';

type Prize = Schemas['Prize'];

/** Milliseconds between two reads of what is left. A team's own outcome is pushed. */
const POLL_MS = 30_000;

/** The last response, which the next screen shows until it has its own. */
let latest: Prize[] = [];

async function readPrizes(): Promise<Prize[]> {
  latest = (await body(api.GET('/v1/hunts/{hunt}/prizes', { params: { path: { hunt: huntId } } }))).prizes;
  return latest;
}

/** Returns the hunt's prizes. They are read only while `active`. */
export function usePrizes(active: boolean): Prize[] {
  const query = { read: readPrizes, changedBy: () => false, interval: POLL_MS, spacing: 1000 };
  return useQuery(String(active), NO_EVENTS, active ? query : undefined).data ?? latest;
}
