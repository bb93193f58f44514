import { Snowflake, Trophy } from 'lucide-preact';
import { useState } from 'preact/compat';
import { ScoreGraph } from '../../charts/ScoreGraph';
import { divisionOf, divisionTitle } from '../../data/divisions';
import { resultsHeld } from '../../data/phase';
import { hasScored, shownSolves } from '../../data/standing';
import { format, t } from '../../i18n';
import { AsOf } from '../../ui/AsOf';
import { Button } from '../../ui/Button';
import { Callout, Chip } from '../../ui/Callout';
import { Empty, Loading } from '../../ui/Empty';
import { Segmented } from '../../ui/Segmented';
import { timesOf } from '../../ui/times';
import { useHistory, useNow, useStandings, type Row } from '../data';
import { DivisionSelect } from '../DivisionSelect';
import { problemMessage } from '../errors';
import { Title } from '../frame/Title';
import { standing, usePlay } from '../usePlay';
import './screens.css';

/** The numbers of rows that "Show more" steps through. The last is the API's limit. */
const SIZES = [25, 100, 1000];
/** More divisions than this are offered in a menu. */
const MAX_SEGMENTS = 3;

/** The ranks and the graph. It is loaded on demand. */
export default function Leaderboard() {
  const { hunt, team, phase } = usePlay();
  const now = useNow(5000);
  const [division, setDivision] = useState(divisionOf(hunt, team.division)?.id ?? '');
  const [step, setStep] = useState(0);
  const { data, error, asOf } = useStandings({ division, size: SIZES[step] });
  // The filter stays in place while another division loads.
  const [divisions, setDivisions] = useState<string[]>();
  if (data && data.divisions !== divisions) setDivisions(data.divisions);
  const rows = data?.rows ?? [];
  const ownMissing = !rows.some((row) => row.team === team.id) && (!division || division === team.division);
  const alone = rows.length === 1 && !ownMissing && (divisions ?? []).length <= 1;
  const ids = hunt.divisions?.map(({ id }) => id) ?? divisions ?? [];
  const options = ['', ...ids].map((value) => ({ value, label: divisionTitle(hunt, value) || t.leaderboard.all }));
  const Filter = ids.length > MAX_SEGMENTS ? DivisionSelect : Segmented;
  const status = team.place_status && <Callout tone="neutral">{t.place.reasons[team.place_status]}</Callout>;

  if (resultsHeld(hunt, data, now)) {
    return (
      <div className="page">
        <Title>{t.leaderboard.title}</Title>
        {status}
        <Empty icon={Trophy} title={t.leaderboard.held}>
          {t.leaderboard.heldHelp}
        </Empty>
      </div>
    );
  }
  return (
    <div className="page">
      <Title>{t.leaderboard.title}</Title>
      {ids.length > 0 && (
        <Filter label={t.leaderboard.division} options={options} value={division} onChange={setDivision} />
      )}
      {status}
      {data?.frozen && (
        <Callout tone="info" icon={Snowflake}>
          {t.leaderboard.frozen} {phase !== 'ended' && t.banner.stillCounts}
        </Callout>
      )}
      <AsOf time={asOf} />
      {error && !data && <Callout tone="warn">{problemMessage(error.code)}</Callout>}
      {!data && !error && <Loading />}
      {data && rows.length === 0 && <Empty icon={Trophy} title={t.leaderboard.empty} />}
      {rows.length > 0 && (
        <ol className="plain ranks" aria-label={t.leaderboard.title}>
          {rows.map((row) => (
            <RankRow key={row.team} row={row} own={row.team === team.id} showDivision={!division} alone={alone} />
          ))}
          {ownMissing && <OwnRow rank={division ? data?.division_rank : data?.rank} />}
        </ol>
      )}
      {data?.truncated && step < SIZES.length - 1 && (
        <Button onClick={() => setStep(step + 1)}>{t.leaderboard.more}</Button>
      )}
      {hunt.occasion !== 'photos' && hunt.ranking.includes('points') && rows.some((row) => row.score > 0) && (
        <Graph division={division || undefined} />
      )}
    </div>
  );
}

/** The team's row when it is below those that are listed. */
function OwnRow({ rank }: { rank?: number }) {
  const { team, clock } = usePlay();
  return <RankRow own row={{ ...team, team: team.id, rank, status: team.place_status, elapsed: clock.elapsed }} />;
}

interface RowProps {
  row: Row;
  own: boolean;
  showDivision?: boolean;
  /** The hunt has no other team, so a rank would mean nothing. */
  alone?: boolean;
}

function RankRow({ row, own, showDivision, alone }: RowProps) {
  const { hunt } = usePlay();
  const { value, unit } = standing(hunt, row);
  return (
    <li className="rank-row" aria-current={own || undefined}>
      {!alone && (
        <span className="stone tone-neutral numeric" data-rank={row.solves > 0 ? row.rank : undefined}>
          <span className="visually-hidden">{t.leaderboard.rank} </span>
          {row.rank && hasScored(row) ? format.number(row.rank) : '–'}
        </span>
      )}
      <div className="grow">
        <bdi className="rank-name">{row.name}</bdi> {own && <Chip tone="accent">{t.leaderboard.you}</Chip>}
        <p className="facts">
          {row.status && <Chip tone={row.status === 'guest' ? 'info' : 'warn'}>{t.place.statuses[row.status]}</Chip>}
          {hunt.ranking.includes('points') && <span>{t.leaderboard.solves({ n: shownSolves(hunt, row) })}</span>}
          {timesOf(hunt, row).map(([criterion, time]) => (
            <span key={criterion}>{t.leaderboard.times[criterion]({ time })}</span>
          ))}
          {row.division && showDivision && <span>{divisionTitle(hunt, row.division)}</span>}
        </p>
      </div>
      <span className="clue-card-points">
        <strong>{value}</strong> {unit}
      </span>
    </li>
  );
}

function Graph({ division }: { division?: string }) {
  const { team } = usePlay();
  const { data } = useHistory(division);
  if (!data) return null;
  return (
    <section className="card stack">
      <h2>{t.leaderboard.graph}</h2>
      <ScoreGraph history={data} highlight={team.id} />
    </section>
  );
}
