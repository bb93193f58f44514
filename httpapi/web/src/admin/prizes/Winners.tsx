import { Check, RotateCcw, Undo2 } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { prizes as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Chip } from '../../ui/Callout';
import { Link } from '../../ui/router';
import { api, body, useHunt, useQuery, UserError, type Schemas } from '../data';
import { SheetLinks } from '../results/SheetLinks';
import { ConfirmAction, Loaded, Menu, SearchBox, Table, type Column } from '../ui';

type Prize = Schemas['Prize'];
type Winner = Schemas['Winner'];

const FIRST_ROWS = 10;
const MORE_ROWS = 90;

const nameOf = (winner: Winner) => winner.team_name ?? winner.team;

/** Reads pages of winners until there are no more, or until `enough` says so. */
async function readWinners(hunt: string, prize: string, enough: (count: number) => boolean): Promise<Winner[]> {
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
  const path = `/v1/hunts/${hunt.id}/prizes/${prize.id}/winners:export`;
  return <SheetLinks title={text.winners} name={`${hunt.id}-${prize.id}-winners`} path={path} />;
}

interface Props {
  prize: Prize;
  /** Is called after the prize was taken back from a team. */
  onRevoked: () => void;
}

export function Winners({ prize, onRevoked }: Props) {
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
            <WinnerTable prize={prize} onRevoked={onRevoked} rows={rows.slice(0, limit)} />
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

function WinnerTable({ prize, rows, onRevoked }: Props & { rows: Winner[] }) {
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
          <Warnings {...winner} />
        </>
      ),
    },
    { header: text.won, optional: true, cell: ({ at }) => <time dateTime={at}>{format.exactTime(at)}</time> },
    { header: text.collected, cell: (winner) => <Status {...winner} /> },
    {
      header: text.columns.actions,
      kind: 'actions',
      cell: (winner) => !winner.revoked && <Actions {...{ prize, winner, onRevoked }} />,
    },
  ];
  const empty = <p className="prize-summary muted">{text.noMatch}</p>;
  return <Table label={text.winners} columns={columns} rows={rows} rowKey={({ number }) => number} empty={empty} />;
}

export function Warnings({ warnings = [] }: Winner) {
  return (
    <>
      {warnings.map((warning) => (
        <span key={warning} className="prize-warning">
          {text.warnings[warning]}
        </span>
      ))}
    </>
  );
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

function Actions({ prize, winner, onRevoked }: Props & { winner: Winner }) {
  const hunt = useHunt();
  const path = { hunt: hunt.id, prize: prize.id, team: winner.team };
  const query = { number: winner.number };
  const [asking, setAsking] = useState<'collect' | 'uncollect' | 'revoke'>();
  const team = nameOf(winner);
  const { title } = prize;
  const close = () => setAsking(undefined);
  const revoke = () =>
    api.POST('/v1/hunts/{hunt}/prizes/{prize}/winners/{team}/revoke', { params: { path, query } }).then(onRevoked);
  function uncollect(key: string) {
    const params = { path, query, header: { 'Idempotency-Key': key } };
    return api.POST('/v1/hunts/{hunt}/prizes/{prize}/winners/{team}/uncollect', { params });
  }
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
          !!winner.collected_at && {
            label: text.collect.undo,
            icon: RotateCcw,
            onSelect: () => setAsking('uncollect'),
          },
          { label: text.revoke.action, icon: Undo2, danger: true, onSelect: () => setAsking('revoke') },
        ]}
      />
      {asking === 'collect' && (
        <ConfirmAction title={title} action={text.collect.action} onSubmit={collect} onClose={close}>
          <p>{text.collect.help({ team })}</p>
          <Warnings {...winner} />
        </ConfirmAction>
      )}
      {asking === 'uncollect' && (
        <ConfirmAction title={title} action={text.collect.undo} onSubmit={uncollect} onClose={close}>
          <p>{text.collect.undoHelp({ team })}</p>
        </ConfirmAction>
      )}
      {asking === 'revoke' && (
        <ConfirmAction danger title={title} action={text.revoke.action} onSubmit={revoke} onClose={close}>
          <p>{(prize.by_staff ? text.revoke.byStaffHelp : text.revoke.help)({ team })}</p>
          <p>{prize.has_codes ? text.revoke.codesHelp : text.revoke.countHelp}</p>
          {winner.collected_at && <strong>{text.revoke.collected}</strong>}
        </ConfirmAction>
      )}
    </>
  );
}
