import { CircleCheck } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { live } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Empty } from '../../ui/Empty';
import { Link } from '../../ui/router';
import { api, body, LONG_TIMEOUT, useHunt, useQuery, withTimeout } from '../data';
import { Loaded, Panel, Select } from '../ui';
import { useClues } from './clues';
import { COUNT_TIMING } from './WrongAnswers';

const t = live.shared;
const FIRST_ROWS = 10;
const MAX_ROWS = 1000;

/** The teams that sent another team's answer. It is absent unless a clue's answer differs by team. */
export function SharedAnswers() {
  return useClues().clues.some((clue) => clue.perTeam) ? <Report /> : null;
}

function Report() {
  const { id: hunt } = useHunt();
  const { byId, options, titleOf } = useClues();
  const [selected, select] = useState('');
  const [limit, setLimit] = useState(FIRST_ROWS);
  const params = { path: { hunt }, query: { clue: selected || undefined, page_size: limit } };
  const report = useQuery(
    `${selected} ${limit}`,
    () => body(api.GET('/v1/hunts/{hunt}/shared_answers', { params, ...withTimeout(LONG_TIMEOUT) })),
    {
      on: ['hunt'],
      ...COUNT_TIMING,
      keep: true,
    },
  );
  const teamLink = (label: string, id: string, name: string) => (
    <div>
      <div className="muted small">{label}</div>
      <Link to={`h/${hunt}/teams/${id}`}>
        <bdi>{name || id}</bdi>
      </Link>
    </div>
  );

  return (
    <Panel title={t.title} flush hint={!!report.data?.total && t.total({ n: report.data.total })}>
      <div className="live-filters">
        <Select
          compact
          label={live.feed.clue}
          options={[
            { value: '', label: live.feed.allClues },
            ...options.filter(({ value }) => byId.get(value)?.perTeam),
          ]}
          value={selected}
          onChange={select}
        />
        {limit < MAX_ROWS && limit < (report.data?.total ?? 0) && (
          <Button onClick={() => setLimit(limit * 10)}>{t.more}</Button>
        )}
      </div>
      <Loaded query={report}>
        {({ shared_answers: rows }) =>
          rows.length === 0 ? (
            <Empty icon={CircleCheck} title={t.none} />
          ) : (
            <ol className="live-list plain divided" aria-label={t.title}>
              {rows.map((row) => (
                <li key={`${row.clue} ${row.team} ${row.owner}`} className="live-shared">
                  {teamLink(t.sender, row.team, row.team_name)}
                  {teamLink(t.owner, row.owner, row.owner_name)}
                  <div className="facts">
                    <time dateTime={row.at}>{format.time(row.at)}</time>
                    <bdi>{titleOf(row.clue)}</bdi>
                  </div>
                </li>
              ))}
            </ol>
          )
        }
      </Loaded>
    </Panel>
  );
}
