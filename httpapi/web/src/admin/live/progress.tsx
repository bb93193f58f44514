import { useRef } from 'preact/compat';
import { divisionTitle } from '../../data/divisions';
import { live as t } from '../../i18n/console';
import { aged, api, body, useHunt, useQuery, type Live, type Schemas } from '../data';
import { Select } from '../ui';

export type Progress = Schemas['Progress'];

/** A report scans all teams, so reports of a hunt with more teams than this are read less often. */
const LARGE_HUNT = 2000;

/** Returns a report that is kept up to date. The previous one stays while that of a new query loads. */
export function useProgress(
  query: { division: string; limit: number; not_back?: boolean },
  interval = 10_000,
): Live<Progress> {
  const { id: hunt } = useHunt();
  const large = useRef(false);
  async function read(consistency?: 'stale') {
    const params = { path: { hunt }, query: { ...query, division: query.division || undefined, consistency } };
    const report = await aged(api.GET('/v1/hunts/{hunt}/progress', { params }));
    large.current = report.data.totals.teams > LARGE_HUNT;
    return report;
  }
  return useQuery(JSON.stringify([hunt, query, interval]), async () => (await read()).data, {
    readStale: () => read('stale'),
    on: ({ type }) => type === 'hunt' || (!large.current && (type === 'submission' || type === 'leaderboard')),
    spacing: 1500,
    interval: large.current ? Math.max(interval, 10_000) : interval,
    keep: true,
  });
}

/** Returns when the time limit runs out, if that is the same for all teams. */
export function useSharedDeadline(): string | undefined {
  const { id, version, clock, divisions } = useHunt();
  const limited = !!clock?.limit || !!divisions?.some(({ limit }) => limit);
  const read = () => body(api.GET('/v1/hunts/{hunt}/screen', { params: { path: { hunt: id } } }));
  return useQuery(`${id} ${version}`, async () => (limited ? read() : undefined)).data?.deadline;
}

export interface DivisionProps {
  division: string;
  setDivision: (division: string) => void;
}

/** Selects a division. It renders nothing in a hunt without any. */
export function DivisionSelect({ division, setDivision }: DivisionProps) {
  const hunt = useHunt();
  const params = { path: { hunt: hunt.id }, query: { page_size: 1 } };
  const { data } = useQuery(hunt.id, () => body(api.GET('/v1/hunts/{hunt}/leaderboard', { params })));
  if (!data?.divisions?.length) return null;
  const options = ['', ...data.divisions].map((value) => ({
    value,
    label: divisionTitle(hunt, value) || t.allDivisions,
  }));
  return <Select compact label={t.division} options={options} value={division} onChange={setDivision} />;
}
