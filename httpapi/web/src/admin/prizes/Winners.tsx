import { Check, Download, Undo2 } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { prizes as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Chip } from '../../ui/Callout';
import { Link } from '../../ui/router';
import { api, body, saveFile, useHunt, useQuery, UserError, type Schemas } from '../data';
import { attempt, ConfirmAction, Loaded, Menu, SearchBox, Table, type Column } from '../ui';
import { winnersCsv } from './csv';

type Prize = Schemas['Prize'];
type Winner = Schemas['Winner'];

const FIRST_ROWS = 10;
const MORE_ROWS = 90;

const nameOf = (winner: Winner) => winner.team_name ?? winner.team;

/** Reads pages of winners until there are no more, or until `enough` says so. */
async function readWinners(hunt: string, prize: string, enough: (count: number) => boolean | void): Promise<Winner[]> {
  const winners: Winner[] = [];
  let token: string | undefined;
  do {
    const params = { path: { hunt, prize }, query: { page_size: 1000, page_token: token } };
    const page = await body(api.GET('/v1/hunts/{hunt}/prizes/{prize}/winners', { params }));
    winners.push(...page.winners);
    token = page.next_page_token;
  } while (token && !enough(winners.length));
  return winners;
}

export function DownloadWinners({ prize }: { prize: Prize }) {
  const hunt = useHunt();
  const [progress, setProgress] = useState<number>();
  async function download() {
    setProgress(0);
    const winners = await readWinners(hunt.id, prize.id, setProgress).finally(() => setProgress(undefined));
    saveFile(`${hunt.id}-${prize.id}-winners.csv`, new Blob([winnersCsv(winners)], { type: 'text/csv' }));
  }
  return (
    <Button icon={Download} busy={progress !== undefined} onClick={() => attempt(download)}>
      {progress ? format.number(progress) : text.download}
    </Button>
  );
}

export function Winners({ prize }: { prize: Prize }) {
  const hunt = useHunt();
  const [search, setSearch] = useState('');
  const [limit, setLimit] = useState(FIRST_ROWS);
  const first = prize.winners ?? [];
  const wanted = search.trim().toLowerCase();
  // A prize comes with its first winners. The server does not search, so a search reads all others.
  const needed = !prize.next_page_token ? 0 : wanted ? Infinity : limit >= first.length ? limit : 0;
  const read = async () => (needed ? readWinners(hunt.id, prize.id, (count) => count > needed) : undefined);
  const longer = useQuery(String(needed), read, { interval: 60_000, keep: !wanted });
  const matches = ({ team, team_name, code }: Winner) =>
    [team, team_name, code].some((value) => value?.toLowerCase().includes(wanted));
  const query = needed ? longer : { data: first };
  return (
    <>
      {first.length > FIRST_ROWS && (
        <div className="prize-summary">
          <SearchBox label={text.search} value={search} onChange={setSearch} />
        </div>
      )}
      <Loaded query={{ ...query, data: query.data?.filter(matches) }}>
        {(rows) => (
          <>
            <WinnerTable prize={prize} rows={rows.slice(0, limit)} />
            {rows.length > limit && (
              <Button variant="quiet" onClick={() => setLimit(limit + MORE_ROWS)}>
                {text.more}
              </Button>
            )}
          </>
        )}
      </Loaded>
    </>
  );
}

function WinnerTable({ prize, rows }: { prize: Prize; rows: Winner[] }) {
  const hunt = useHunt();
  const columns: Column<Winner>[] = [
    {
      header: text.columns.team,
      cell: (winner) => (
        <>
          <span className="prize-number muted numeric">{format.number(winner.number)}</span>
          <Link to={`h/${hunt.id}/teams/${winner.team}`}>
            <bdi>{nameOf(winner)}</bdi>
          </Link>
          {winner.code && <span className="prize-code facts mono">{winner.code}</span>}
        </>
      ),
    },
    { header: text.won, optional: true, cell: ({ at }) => <time dateTime={at}>{format.exactTime(at)}</time> },
    { header: text.collected, cell: (winner) => <Status {...winner} /> },
    {
      header: text.columns.actions,
      kind: 'actions',
      cell: (winner) => !winner.revoked && <Actions prize={prize} winner={winner} />,
    },
  ];
  const empty = <p className="prize-summary muted">{text.noMatch}</p>;
  return <Table label={text.winners} columns={columns} rows={rows} rowKey={({ number }) => number} empty={empty} />;
}

function Status({ revoked, collected_at }: Winner) {
  if (revoked) return <Chip tone="bad">{text.revoke.done}</Chip>;
  if (!collected_at) return <span className="muted">{text.notCollected}</span>;
  return (
    <Chip tone="good" icon={Check}>
      {format.time(collected_at)}
    </Chip>
  );
}

function Actions({ prize, winner }: { prize: Prize; winner: Winner }) {
  const path = { hunt: useHunt().id, prize: prize.id, team: winner.team };
  const query = { number: winner.number };
  const [asking, setAsking] = useState<'collect' | 'revoke'>();
  const team = nameOf(winner);
  const close = () => setAsking(undefined);
  const revoke = () => api.POST('/v1/hunts/{hunt}/prizes/{prize}/winners/{team}/revoke', { params: { path, query } });
  async function collect(key: string) {
    const params = { path, query, header: { 'Idempotency-Key': key } };
    const result = await body(api.POST('/v1/hunts/{hunt}/prizes/{prize}/winners/{team}/collect', { params }));
    if (!result.already_collected) return;
    throw new UserError(text.scan.alreadyHelp({ time: format.exactTime(result.winner.collected_at!) }));
  }
  return (
    <>
      <Menu
        label={text.actionsFor({ team })}
        items={[
          !winner.collected_at && { label: text.collect.action, icon: Check, onSelect: () => setAsking('collect') },
          { label: text.revoke.action, icon: Undo2, danger: true, onSelect: () => setAsking('revoke') },
        ]}
      />
      {asking === 'collect' && (
        <ConfirmAction title={prize.title} action={text.collect.action} onSubmit={collect} onClose={close}>
          <p>{text.collect.help({ team })}</p>
        </ConfirmAction>
      )}
      {asking === 'revoke' && (
        <ConfirmAction danger title={prize.title} action={text.revoke.action} onSubmit={revoke} onClose={close}>
          <p>{text.revoke.help({ team })}</p>
          <p>{prize.has_codes ? text.revoke.codesHelp : text.revoke.countHelp}</p>
          {winner.collected_at && <strong>{text.revoke.collected}</strong>}
        </ConfirmAction>
      )}
    </>
  );
}
