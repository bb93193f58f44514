import { ArrowDown, ArrowUp, Trophy } from 'lucide-preact';
import { useState } from 'preact/compat';
import type { Row } from '../../data/model';
import { format } from '../../i18n';
import { results } from '../../i18n/admin/results';
import { parseDuration } from '../../i18n/format';
import { AsOf } from '../../ui/AsOf';
import { Button } from '../../ui/Button';
import { Empty } from '../../ui/Empty';
import { Link } from '../../ui/router';
import { Segmented } from '../../ui/Segmented';
import { aged, api, useHunt, useQuery } from '../data';
import { Loaded, Panel, Select, Table, type Column } from '../ui';
import { Place } from './Place';

const t = results.standings;
const FIRST_ROWS = 25;
/** The API's largest page. */
const MAX_ROWS = 1000;

interface Query {
  division: string;
  page_size: number;
  view?: 'public';
  consistency?: 'strong' | 'stale';
}

export function readBoard(hunt: string, query: Query) {
  const params = { path: { hunt }, query: { ...query, division: query.division || undefined } };
  return aged(api.GET('/v1/hunts/{hunt}/leaderboard', { params }));
}

export function Standings({ division, setDivision }: { division: string; setDivision: (division: string) => void }) {
  const hunt = useHunt();
  // The page may be on a projector already, so the real standings are shown only on request.
  const [view, setView] = useState<'public' | 'real'>('public');
  const [size, setSize] = useState(FIRST_ROWS);
  const compare = hunt.frozen && view === 'real';
  async function read(consistency?: 'stale') {
    const common = { division, consistency };
    const [board, frozen] = await Promise.all([
      readBoard(hunt.id, { ...common, page_size: size, view: hunt.frozen && !compare ? 'public' : undefined }),
      compare ? readBoard(hunt.id, { ...common, page_size: MAX_ROWS, view: 'public' }) : undefined,
    ]);
    const data = { ...board.data, frozen: frozen && new Map(frozen.data.leaderboard.map((row) => [row.team, row])) };
    return { data, age: board.age };
  }
  const query = useQuery(JSON.stringify([division, size, hunt.frozen, compare]), async () => (await read()).data, {
    readStale: () => read('stale'),
    on: ['leaderboard', 'hunt'],
    spacing: 1500,
    keep: true,
  });
  const { divisions = [], frozen } = query.data ?? {};

  const columns: (Column<Row> | false | undefined)[] = [
    { header: t.rank, cell: ({ rank }) => <Place rank={rank} /> },
    {
      header: t.team,
      cell: (row) => (
        <>
          <Link to={`h/${hunt.id}/teams/${row.team}`}>
            <bdi>{row.name}</bdi>
          </Link>{' '}
          {!division && <bdi className="muted small">{row.division}</bdi>}
        </>
      ),
    },
    frozen && { header: t.sinceFreeze, kind: 'number', cell: (row) => <Change row={row} was={frozen.get(row.team)} /> },
    { header: t.solves, kind: 'number', optional: true, cell: ({ solves }) => format.number(solves) },
    hunt.ranking.includes('elapsed') && {
      header: t.elapsed,
      kind: 'number',
      cell: ({ elapsed }) => (elapsed ? format.clock(parseDuration(elapsed)) : '–'),
    },
    { header: t.score, kind: 'number', cell: ({ score }) => <strong>{format.number(score)}</strong> },
  ];

  return (
    <Panel
      title={t.title}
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
              options={['', ...divisions].map((value) => ({ value, label: value || t.allDivisions }))}
              value={division}
              onChange={setDivision}
            />
          )}
        </>
      }
    >
      <AsOf time={query.asOf} />
      <Loaded query={query}>
        {({ leaderboard, next_page_token }) => (
          <>
            <Table
              label={t.title}
              columns={columns.filter((column) => !!column)}
              rows={leaderboard}
              rowKey={({ team }) => team}
              empty={
                <Empty icon={Trophy} title={t.none}>
                  {t.noneHelp}
                </Empty>
              }
            />
            {!next_page_token && leaderboard.length > 0 && <p className="standings-more muted small">{t.noneHelp}</p>}
            {next_page_token && (
              <div className="standings-more">
                {size < MAX_ROWS ? (
                  <Button onClick={() => setSize(Math.min(MAX_ROWS, size * 8))}>{t.showMore}</Button>
                ) : (
                  <p className="muted">{t.first(leaderboard.length)}</p>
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
function Change({ row, was }: { row: Row; was?: Row }) {
  if (!was) return <span className="muted">{t.entered}</span>;
  const [places, points] = [was.rank - row.rank, row.score - was.score];
  return (
    <span className="standings-change">
      {points !== 0 && <span className="muted">{format.signed(points)}</span>}
      {places !== 0 && (
        <strong data-up={places > 0} role="img" aria-label={places > 0 ? t.up(places) : t.down(-places)}>
          {places > 0 ? <ArrowUp /> : <ArrowDown />}
          {format.number(Math.abs(places))}
        </strong>
      )}
    </span>
  );
}
