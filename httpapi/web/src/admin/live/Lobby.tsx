import { Check, Smartphone } from 'lucide-preact';
import { live } from '../../i18n/console';
import { Progress as Bar } from '../../ui/Progress';
import { Link } from '../../ui/router';
import { useHunt } from '../data';
import { Panel } from '../ui';
import { presentTotals, type TeamProgress } from './cells';
import type { Progress } from './progress';

const t = live.lobby;

/** Those who have joined come first, in that order, so that a tile stays in its place. */
function byArrival(a: TeamProgress, b: TeamProgress): number {
  return (
    Number(!!a.absent) - Number(!!b.absent) ||
    (a.joined_at ?? '').localeCompare(b.joined_at ?? '') ||
    a.name.localeCompare(b.name, undefined, { numeric: true })
  );
}

/** Shows before the start which teams have joined. */
export function Lobby({ report }: { report: Progress }) {
  const hunt = useHunt();
  const { absent } = report;
  const totals = presentTotals(report);
  const teams = report.progress.filter(({ kind }) => kind !== 'test');
  const joined = totals.teams - absent.teams;
  return (
    <Panel title={t.title({ n: joined, total: totals.teams })} hint={t.help}>
      <Bar value={joined} max={totals.teams} />
      <ul className="live-lobby plain">
        {[...teams].sort(byArrival).map(({ team, name, absent }) => (
          <li key={team} data-joined={!absent}>
            {absent ? <Smartphone /> : <Check />}
            <div>
              <Link to={`h/${hunt.id}/teams/${team}`}>
                <bdi>{name}</bdi>
              </Link>
              <span className="small">{absent ? live.grid.absent : t.joined}</span>
            </div>
          </li>
        ))}
      </ul>
      {totals.teams > teams.length && <p className="muted">{live.map.more({ n: totals.teams - teams.length })}</p>}
      {absent.teams > 0 && (
        <p>
          <Link to={`h/${hunt.id}/teams`}>{t.cards}</Link>
        </p>
      )}
    </Panel>
  );
}
