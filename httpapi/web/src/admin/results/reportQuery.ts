import { api, body, useHunt, useQuery } from '../data';

/** A report scans all teams, so it follows the clock and not each guess. */
export const POLL_MS = 30_000;

export const readReport = (hunt: string, limit: number) =>
  body(api.GET('/v1/hunts/{hunt}/report', { params: { path: { hunt }, query: { limit } } }));

/** Reads the current hunt's report, with at most `limit` teams. */
export function useReport(limit: number) {
  const { id } = useHunt();
  return useQuery(id, () => readReport(id, limit), { on: ['hunt'], interval: POLL_MS });
}
