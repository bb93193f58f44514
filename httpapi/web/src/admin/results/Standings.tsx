import { ArrowDown, ArrowUp, Smartphone, Trophy } from 'lucide-preact';
import { useState } from 'preact/compat';
import { categoryOptions, divisionTitle } from '../../data/divisions';
import { shownSolves } from '../../data/standing';
import { format } from '../../i18n';
import { results } from '../../i18n/console';
import { AsOf } from '../../ui/AsOf';
import { Button } from '../../ui/Button';
import { Chip } from '../../ui/Callout';
import { Empty } from '../../ui/Empty';
import { Link } from '../../ui/router';
import { Segmented } from '../../ui/Segmented';
import { aged, api, useHunt, useQuery } from '../data';
import { useIsPhotoHunt } from '../frame/sections';
import { readTeams } from '../teams/shared';
import { Loaded, Panel, Select, Table, type Column } from '../ui';
import { Place } from './Place';
import { explain, resultsOf, showTime, timeCriteria, unlistedOf, type Result } from './places';

const t = results.standings;
const FIRST_ROWS = 200;
/** The API's largest page. */
const MAX_ROWS = 1000;

interface Query {
  division: string;
  category: string;
  page_size: number;
  include?: 'all';
  view?: 'public';
  consistency?: 'strong' | 'stale';
}

export function readBoard(hunt: string, query: Query) {
  const params = {
    path: { hunt },
    query: { ...query, division: query.division || undefined, category: query.category || undefined },
  };
  return aged(api.GET('/v1/hunts/{hunt}/leaderboard', { params }));
}

interface Props {
  division: string;
  setDivision: (division: string) => void;
  category: string;
  setCategory: (category: string) => void;
}

export function Standings({ division, setDivision, category, setCategory }: Props) {
  const hunt = useHunt();
  const isPhotoHunt = useIsPhotoHunt();
  // The page may be on a projector already, so the real standings are shown only on request.
  const [view, setView] = useState<'public' | 'real'>('public');
  const [size, setSize] = useState(FIRST_ROWS);
  const [explained, setExplained] = useState<string>();
  const compare = hunt.frozen && view === 'real';
  async function read(consistency?: 'stale') {
    const common = { division, category, consistency };
    const [board, frozen] = await Promise.all([
      readBoard(hunt.id, {
        ...common,
        include: 'all',
        page_size: size,
        view: hunt.frozen && !compare ? 'public' : undefined,
      }),
      compare ? readBoard(hunt.id, { ...common, page_size: MAX_ROWS, view: 'public' }) : undefined,
    ]);
    const data = { ...board.data, frozen: frozen && new Map(frozen.data.leaderboard.map((row) => [row.team, row])) };
    return { data, age: board.age };
  }
  const query = useQuery(
    JSON.stringify([division, category, size, hunt.frozen, compare]),
    async () => (await read()).data,
    {
      readStale: () => read('stale'),
      on: ['leaderboard', 'hunt'],
      spacing: 1500,
      keep: true,
    },
  );
  const { divisions = [], frozen, leaderboard = [], next_page_token: more } = query.data ?? {};
  // Teams that are on no leaderboard come last, so they are read only once all others are shown.
  const complete = !!query.data && !more;
  // A leaderboard does not say which times were reported. Their number would show solves during a freeze.
  const marksClaims = !!hunt.offline && (!hunt.frozen || compare);
  const needsTeams = complete || marksClaims;
  const { data: teams = [] } = useQuery(
    String(needsTeams),
    async () => (needsTeams ? (await readTeams(hunt.id, 2 * MAX_ROWS)).teams : []),
    { on: hunt.offline ? ['leaderboard'] : [], spacing: 5000 },
  );
  const claims = new Map(marksClaims ? teams.map((team) => [team.id, team.claimed_solves]) : []);
  const isSelected = (row: Result) =>
    (!division || row.division === division) && (!category || row.categories?.includes(category));
  const others = unlistedOf(complete ? teams : []).filter(isSelected);
  const listed = resultsOf(leaderboard);
  const rows = [...listed, ...others.filter(({ team }) => !listed.some((row) => row.team === team))];
  // Their figures are the real ones, which a freeze must hide.
  const figure = (row: Result, n: number) => (hunt.frozen && !compare && others.includes(row) ? '–' : format.number(n));

  const alone = listed.length === 1 && !division && !category;

  // A phone has room only for the figures that decide first.
  const byPoints = hunt.ranking.includes('points');
  const leadsBySolves = !byPoints || hunt.ranking[0] === 'solves';
  const columns: (Column<Result> | false | undefined)[] = [
    !alone && {
      header: t.rank,
      cell: ({ team, name, rank }) =>
        rank ? (
          <button
            type="button"
            className="standings-rank"
            aria-label={t.explain({ rank, team: name })}
            title={t.explain({ rank, team: name })}
            aria-expanded={team === explained}
            onClick={() => setExplained(team === explained ? undefined : team)}
          >
            <Place rank={rank} />
          </button>
        ) : (
          <span className="standings-rank muted">–</span>
        ),
    },
    {
      header: t.team,
      cell: (row) => (
        <>
          <Link to={`h/${hunt.id}/teams/${row.team}`}>
            <bdi>{row.name}</bdi>
          </Link>{' '}
          {!division && <bdi className="muted small">{divisionTitle(hunt, row.division)}</bdi>}{' '}
          {row.status && <Chip>{results.statuses[row.status].label}</Chip>}{' '}
          {!!claims.get(row.team) && (
            <Chip tone="info" icon={Smartphone}>
              {t.claimed({ n: claims.get(row.team)! })}
            </Chip>
          )}
        </>
      ),
    },
    frozen && {
      header: t.sinceFreeze,
      kind: 'number',
      optional: true,
      cell: (row) => <Change row={row} was={frozen.get(row.team)} />,
    },
    {
      header: t.solves,
      kind: 'number',
      optional: !leadsBySolves,
      cell: (row) => figure(row, shownSolves(hunt, row)),
    },
    ...(isPhotoHunt ? [] : timeCriteria(hunt)).map((by, i): Column<Result> => ({
      header: results.times[by],
      kind: 'number',
      optional: i > 0,
      cell: (row) => showTime(by, row, hunt) ?? '–',
    })),
    { header: t.score, kind: 'number', optional: !byPoints, cell: (row) => <strong>{figure(row, row.score)}</strong> },
  ];
  // The reason for the last row of an incomplete list would need the next page.
  const detail = ({ team, rank }: Result, i: number) =>
    team === explained &&
    rank && <p role="status">{more && i === rows.length - 1 ? t.nextNotShown : explain(rows, i, hunt)}</p>;

  return (
    <Panel
      title={t.title}
      hint={!alone && rows[0]?.rank && t.hint}
      className="standings"
      flush
      actions={
        <>
          {hunt.frozen && (
            <Segmented
              label={t.view}
              options={(['public', 'real'] as const).map((value) => ({ value, label: t.views[value] }))}
              value={view}
              onChange={setView}
            />
          )}
          {divisions.length > 0 && (
            <Select
              compact
              label={t.division}
              options={['', ...divisions].map((value) => ({
                value,
                label: divisionTitle(hunt, value) || t.allDivisions,
              }))}
              value={division}
              onChange={setDivision}
            />
          )}
          {hunt.categories && (
            <Select
              compact
              label={t.category}
              options={categoryOptions(hunt, t.allCategories)}
              value={category}
              onChange={setCategory}
            />
          )}
        </>
      }
    >
      <AsOf time={query.asOf} />
      <Loaded query={query}>
        {() => (
          <>
            <Table
              label={t.title}
              columns={columns.filter((column) => !!column)}
              rows={rows}
              detail={detail}
              rowKey={({ team }) => team}
              empty={<Empty icon={Trophy} title={t.noTeams} />}
            />
            {more && (
              <div className="standings-more">
                {size < MAX_ROWS ? (
                  <Button onClick={() => setSize(Math.min(MAX_ROWS, size * 8))}>{t.showMore}</Button>
                ) : (
                  <p className="muted">{t.first({ n: leaderboard.length })}</p>
                )}
              </div>
            )}
          </>
        )}
      </Loaded>
    </Panel>
  );
}

/** The change of a team's rank and score since the freeze. */
function Change({ row, was }: { row: Result; was?: Result }) {
  if (!was) return row.rank ? <span className="muted">{t.entered}</span> : null;
  const places = was.rank && row.rank ? was.rank - row.rank : 0;
  const points = row.score - was.score;
  return (
    <span className="standings-change">
      {points !== 0 && <span className="muted">{format.signed(points)}</span>}
      {places !== 0 && (
        <strong data-up={places > 0} role="img" aria-label={places > 0 ? t.up({ n: places }) : t.down({ n: -places })}>
          {places > 0 ? <ArrowUp /> : <ArrowDown />}
          {format.number(Math.abs(places))}
        </strong>
      )}
    </span>
  );
}
