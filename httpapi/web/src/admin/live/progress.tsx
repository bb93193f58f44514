import { useEffect, useRef, useState } from 'preact/compat';
import { divisionTitle } from '../../data/divisions';
import type { Update } from '../../data/stream';
import { live as t } from '../../i18n/console';
import {
  aged,
  api,
  body,
  LONG_TIMEOUT,
  NEVER,
  updates,
  useHunt,
  useNow,
  useQuery,
  withTimeout,
  type Live,
  type Schemas,
} from '../data';
import { Select } from '../ui';
import { advanced, withAttempt } from './cells';

export type Progress = Schemas['Progress'];

/** A report scans all teams, so a hunt with more teams than this is read at most once in LARGE_INTERVAL. */
const LARGE_HUNT = 2000;
const LARGE_INTERVAL = 10_000;

/** The least time between the starts of two reads. A pause after a slow read would make the report older still. */
const SPACING = 1500;

/** How often the durations of a report advance, in milliseconds. The pages show them in minutes. */
const TICK = 10_000;

type Attempt = Extract<Update, { type: 'progress' }>['data'];

/**
 * Returns a report that is kept up to date. The previous one stays while that of a new query loads. Most guesses are
 * wrong, and change only a number that their event has. They cause a read only if the page shows their positions.
 */
export function useProgress(
  query: { division: string; limit: number; not_back?: boolean },
  positions = false,
): Live<Progress> {
  const { id: hunt } = useHunt();
  const last = useRef<Progress | undefined>(undefined);
  const began = useRef(0); // the last read
  const isLarge = () => (last.current?.totals.teams ?? 0) > LARGE_HUNT;

  // The wrong guesses that the report may lack. A read that begins after an event includes its guess.
  const [attempts, setAttempts] = useState<Attempt[]>([]);
  const received = useRef<Attempt[]>([]);
  useEffect(
    () =>
      updates.subscribe((update) => {
        if (update.type !== 'progress' || !update.data.clue || isLarge()) return;
        const { team, clue } = update.data;
        received.current = [...received.current.filter((a) => a.team !== team || a.clue !== clue), update.data];
        setAttempts(received.current);
      }),
    [],
  );

  function readReport(consistency?: 'stale') {
    const params = { path: { hunt }, query: { ...query, division: query.division || undefined, consistency } };
    return aged(api.GET('/v1/hunts/{hunt}/progress', { params, ...withTimeout(LONG_TIMEOUT) }));
  }
  async function read() {
    const included = new Set(received.current);
    began.current = performance.now();
    last.current = (await readReport()).data;
    received.current = received.current.filter((attempt) => !included.has(attempt));
    setAttempts(received.current);
    return last.current;
  }

  function needsRead(update: Update): boolean {
    if (update.type !== 'progress' || isLarge()) return update.type === 'hunt';
    const firstPlay = last.current?.progress.some((row) => row.absent && row.team === update.data.team);
    return !update.data.clue || positions || !!firstPlay;
  }
  function changesAt({ at, next_change }: Progress): number {
    return next_change ? Math.max(Date.parse(next_change), Date.parse(at) + (isLarge() ? LARGE_INTERVAL : 0)) : NEVER;
  }
  const live = useQuery(JSON.stringify([hunt, query, positions]), read, {
    readStale: () => readReport('stale'),
    on: needsRead,
    get spacing() {
      return isLarge() ? SPACING : Math.max(0, began.current + SPACING - performance.now());
    },
    get interval() {
      return isLarge() ? LARGE_INTERVAL : NEVER;
    },
    changesAt,
    keep: true,
  });

  const now = useNow(TICK);
  return { ...live, data: live.data && advanced(attempts.reduce(withAttempt, live.data), now) };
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
  const read = () => body(api.GET('/v1/hunts/{hunt}/leaderboard', { params }));
  const { data }: Live<Schemas['Leaderboard']> = useQuery(hunt.id, read, {
    on: (update): boolean =>
      update.type === 'leaderboard' && String(update.data?.divisions) !== String(data?.divisions),
    interval: NEVER,
  });
  if (!data?.divisions?.length) return null;
  const options = ['', ...data.divisions].map((value) => ({
    value,
    label: divisionTitle(hunt, value) || t.allDivisions,
  }));
  return <Select compact label={t.division} options={options} value={division} onChange={setDivision} />;
}
