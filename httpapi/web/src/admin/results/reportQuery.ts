import type { Live } from '../../data/model';
import type { Update } from '../../data/stream';
import { report as t } from '../../i18n/console';
import { api, asApiError, body, LONG_TIMEOUT, refresh, useHunt, useQuery, withTimeout, type Schemas } from '../data';
import { awaitsUpgrade } from '../data/errors';
import { runSteps } from '../repair/rejudge';

/** A report scans all teams, so in a large hunt it follows play at this interval, and not each guess. */
export const POLL_MS = 30_000;
/** Up to this many teams, a scan is cheap enough to follow every change of a result. */
const MAX_FOLLOWED_TEAMS = 500;
/** A node reuses its count of answers for a while. For this long after a mark, it is asked for a new count. */
const RECOUNT_MS = 5_000;
/** How often a mark is sent while others edit the hunt. */
const MARK_ATTEMPTS = 3;

let markedAt = -Infinity;

/** A report, with the value of performance.now() when it was requested. */
export type TimedReport = Schemas['Report'] & { readAt: number };

export async function readReport(hunt: string, limit: number): Promise<TimedReport> {
  const readAt = performance.now();
  const query = { limit, consistency: readAt < markedAt + RECOUNT_MS ? ('strong' as const) : undefined };
  const request = { params: { path: { hunt }, query }, ...withTimeout(LONG_TIMEOUT) };
  return { ...(await body(api.GET('/v1/hunts/{hunt}/report', request))), readAt };
}

/** Reads the current hunt's report, with at most `limit` teams. */
export function useReport(limit: number) {
  const { id } = useHunt();
  const query: Live<TimedReport> = useQuery(id, () => readReport(id, limit), { on, spacing: 1000, interval: POLL_MS });

  // A colleague's mark edits the hunt before it changes the teams, so the event "hunt" alone comes too early.
  function on({ type }: Update): boolean {
    const changesResult = type === 'progress' || type === 'leaderboard';
    return type === 'hunt' || type === 'inbox' || (changesResult && (query.data?.counted ?? 0) <= MAX_FOLLOWED_TEAMS);
  }
  return query;
}

/** Gives an answer a mark, for all teams that sent it. Repeating that changes no team twice. */
export async function saveMark(hunt: string, clue: string, mark: Schemas['AnswerMark'], attempt = 1): Promise<void> {
  const step = (page_token?: string) =>
    body(api.POST('/v1/hunts/{hunt}/rejudge', { params: { path: { hunt } }, body: { clue, mark, page_token } }));
  try {
    await runSteps(step, () => {}, new AbortController().signal);
  } catch (cause) {
    const { problem } = asApiError(cause);
    if (problem.code !== 'conflict' || awaitsUpgrade(problem) || attempt === MARK_ATTEMPTS) throw cause;
    await saveMark(hunt, clue, mark, attempt + 1);
  } finally {
    markedAt = performance.now();
    setTimeout(refresh); // after the caller has noted when the mark was saved
  }
}

/** Says how many answers an organizer should look at before taking the grades. */
export const answersToCheck = ({ near_misses, differing }: Schemas['Report']) =>
  [near_misses && t.nearMissCount({ n: near_misses }), differing && t.differingCount({ n: differing })]
    .filter(Boolean)
    .join(' · ');
