/** Which teams have downloaded a hunt that is played without a signal. */

import { Check, CloudDownload, RefreshCw } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { teams } from '../../i18n/console';
import { Callout, Chip } from '../../ui/Callout';
import { useHunt, useQuery, type Team } from '../data';
import { byDivisionAndName, readTeams } from './shared';

const words = teams.packs;

/** The teams that are counted, and those of them that are named. */
const MAX_COUNTED = 2000;
const MAX_NAMED = 8;
/** A read lists all teams, so it follows the clock and not each event. */
const PACK_POLL_MS = 5000;
const POLL_MS_PER_100_TEAMS = 2000;

const looks = {
  current: { tone: 'good', icon: Check },
  outdated: { tone: 'warn', icon: RefreshCw },
  missing: { tone: 'neutral', icon: CloudDownload },
} as const;

export function PackChip({ team: { pack } }: { team: Team }) {
  return pack ? <Chip {...looks[pack]}>{words.states[pack]}</Chip> : null;
}

/** Counts the teams that are ready, and names the others. With `starting`, it also says what the start needs. */
export function PackSummary({ starting = false }: { starting?: boolean }) {
  const { offline, state, registration } = useHunt();
  if (!offline || state === 'closed' || registration === 'visitors') return null;
  if (state !== 'draft') return <Downloads starting={starting} />;
  return (
    <Callout tone="info" icon={CloudDownload}>
      {starting ? words.afterStart : words.draft}
    </Callout>
  );
}

const needsPack = ({ pack, status, kind, clock }: Team) =>
  pack && status !== 'disqualified' && kind !== 'test' && clock?.state !== 'finished' && clock?.state !== 'over';

function Downloads({ starting }: { starting: boolean }) {
  const { id } = useHunt();
  const [interval, setPollInterval] = useState(PACK_POLL_MS);
  const { data } = useQuery(`${id} ${interval}`, () => readTeams(id, MAX_COUNTED), {
    on: ['hunt'],
    interval,
    keep: true,
  });
  const hundreds = Math.ceil((data?.teams.length ?? 0) / 100);
  useEffect(() => setPollInterval(Math.max(PACK_POLL_MS, hundreds * POLL_MS_PER_100_TEAMS)), [hundreds]);
  const expected = data?.teams.filter(needsPack).sort(byDivisionAndName) ?? [];
  if (!data || expected.length === 0) return null;
  const ready = expected.filter(({ pack }) => pack === 'current').length;
  function list(state: 'missing' | 'outdated') {
    // The isolates keep a right-to-left name from reordering its neighbors.
    const names = expected.filter(({ pack }) => pack === state).map(({ name }) => `\u2068${name}\u2069`);
    const more = Math.max(0, names.length - MAX_NAMED);
    return names.length > 0 && <p>{words[state]({ teams: names.slice(0, MAX_NAMED).join(', '), more })}</p>;
  }
  return (
    <Callout
      tone={ready === expected.length ? 'good' : 'warn'}
      title={words.ready({ n: ready, total: expected.length })}
    >
      {list('missing')}
      {list('outdated')}
      {!data.complete && <p>{words.partial({ n: data.teams.length })}</p>}
      {starting && <p>{words.startNeedsSignal}</p>}
    </Callout>
  );
}
