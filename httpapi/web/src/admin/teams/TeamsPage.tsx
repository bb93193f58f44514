import {
  ArrowLeftRight,
  CalendarClock,
  ChevronLeft,
  ChevronRight,
  ClipboardPaste,
  IdCard,
  ListOrdered,
  MapPin,
  Play,
  Plus,
  Printer,
  QrCode,
  SearchX,
  Users,
} from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { categoryTitles, divisionTitle } from '../../data/divisions';
import { shareUrl } from '../../data/page';
import { fill, format } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { Button, IconButton } from '../../ui/Button';
import { Dialog } from '../../ui/Dialog';
import { Empty } from '../../ui/Empty';
import { Link, navigate } from '../../ui/router';
import { api, body, useHunt, useQuery, type Team } from '../data';
import { usesSheets } from '../data/uses';
import { useLayout } from '../frame/sections';
import { StartDialog } from '../live/schedule';
import { useRoute } from '../route';
import { AddressWarning, Loaded, Menu, Page, SearchBox, Table, type Column } from '../ui';
import { AddDialog } from './forms';
import { Invitation } from './Invitation';
import { OpenInvitation } from './OpenInvitation';
import { PackChip, PackSummary } from './Packs';
import { PasteDialog } from './PasteDialog';
import { PlanDialog } from './PlanDialog';
import { byDivisionAndName, nextClockChange, openSheets, TeamChips } from './shared';
import { ShiftDialog } from './ShiftStarts';
import { MINUTE, timeOf } from './starts';

const PAGE_SIZE = 50;
const SEARCH_DELAY = 250;

export default function TeamsPage() {
  const hunt = useHunt();
  const isLesson = !!useLayout(hunt) && hunt.occasion === 'lesson';
  const search = useRoute().query.get('q') ?? '';
  const [typed, setTyped] = useState(search);
  /** The tokens of the pages up to the current one, without the first. */
  const [paging, setPaging] = useState({ search, tokens: [] as string[] });
  const [dialog, setDialog] = useState<'add' | 'paste' | 'plan' | 'shift' | 'start'>();
  const tokens = paging.search === search ? paging.tokens : [];

  useEffect(() => {
    const to = `h/${hunt.id}/teams${typed.trim() && `?q=${encodeURIComponent(typed.trim())}`}`;
    const timer = typed.trim() === search ? undefined : setTimeout(navigate, SEARCH_DELAY, to, { replace: true });
    return () => clearTimeout(timer);
  }, [typed]);
  useEffect(() => setTyped((old) => (old.trim() === search ? old : search)), [search]);

  const query = { search: search || undefined, page_size: PAGE_SIZE, page_token: tokens.at(-1) };
  const page = useQuery(
    JSON.stringify(query),
    async () => ({
      search,
      tokens,
      ...(await body(api.GET('/v1/hunts/{hunt}/teams', { params: { path: { hunt: hunt.id }, query } }))),
    }),
    {
      on: (update) =>
        ['leaderboard', 'hunt'].includes(update.type) || (update.type === 'progress' && !update.data.clue),
      changesAt: ({ teams }) => nextClockChange(hunt, teams),
      spacing: 1000,
      keep: true,
    },
  );
  const none = page.data?.teams.length === 0 && !page.data.search && page.data.tokens.length === 0;
  const selfRegistered = hunt.registration === 'open' || hunt.registration === 'code';
  const close = () => setDialog(undefined);

  const adding = (
    <>
      <Button icon={Plus} onClick={() => setDialog('add')}>
        {text.add.open}
      </Button>
      <Button variant="primary" icon={ClipboardPaste} onClick={() => setDialog('paste')}>
        {text.paste.open}
      </Button>
    </>
  );
  const printing = (
    <Menu
      label={text.print.open}
      icon={Printer}
      items={[
        { label: text.print.cards, icon: IdCard, onSelect: () => openSheets(hunt, 'cards') },
        !!search && { label: text.print.found, icon: IdCard, onSelect: () => openSheets(hunt, 'cards', { search }) },
        usesSheets(hunt.document) && {
          label: text.print.stations,
          icon: MapPin,
          onSelect: () => openSheets(hunt, 'stations'),
        },
      ]}
    />
  );
  const starts = (
    <Menu
      label={text.starts}
      icon={CalendarClock}
      items={[
        { label: text.plan.title, icon: ListOrdered, onSelect: () => setDialog('plan') },
        { label: text.shift.title, icon: ArrowLeftRight, onSelect: () => setDialog('shift') },
      ]}
    />
  );
  return (
    <Page
      title={text.title}
      subtitle={
        (hunt.registration === 'closed' || hunt.registration === 'visitors') &&
        fill(text.registration[hunt.registration], { url: shareUrl(hunt) })
      }
      actions={
        <>
          {printing}
          {!none && !isLesson && starts}
          {!none && adding}
        </>
      }
    >
      <AddressWarning hunt={hunt} />
      {selfRegistered && !isLesson && hunt.state !== 'closed' && <OpenInvitation />}
      <PackSummary />
      <Loaded query={page}>
        {({ teams, next_page_token: next, ...shown }) =>
          none ? (
            <div className="panel empty-state">
              <Empty icon={Users} title={text.empty}>
                {!selfRegistered && text.emptyHelp}
              </Empty>
              <div className="row wrap">{adding}</div>
            </div>
          ) : (
            <>
              {hunt.state === 'draft' && !hunt.starts_at && (
                <div className="card row wrap teams-ready">
                  <p>{text.ready.help}</p>
                  <Button icon={IdCard} onClick={() => openSheets(hunt, 'cards')}>
                    {text.ready.print}
                  </Button>
                  <Button icon={Play} onClick={() => setDialog('start')}>
                    {text.ready.start}
                  </Button>
                </div>
              )}
              <div className="row wrap teams-toolbar">
                <SearchBox label={text.search} value={typed} onChange={setTyped} />
                <Pager
                  tokens={shown.tokens}
                  count={teams.length}
                  forTesting={teams.filter(({ kind }) => kind === 'test').length}
                  next={next}
                  onChange={(to) => setPaging({ search, tokens: to })}
                />
              </div>
              <TeamTable teams={teams} complete={!next && shown.tokens.length === 0} />
            </>
          )
        }
      </Loaded>
      {dialog === 'add' && <AddDialog onClose={close} />}
      {dialog === 'paste' && <PasteDialog onClose={close} />}
      {dialog === 'start' && <StartDialog onClose={close} />}
      {dialog === 'plan' && <PlanDialog onClose={close} />}
      {dialog === 'shift' && <ShiftDialog onClose={close} />}
    </Page>
  );
}

interface PagerProps {
  tokens: string[];
  count: number;
  /** How many of the page's teams are for testing. They get no card, so they are not counted as teams. */
  forTesting: number;
  next?: string;
  onChange: (tokens: string[]) => void;
}

function Pager({ tokens, count, forTesting, next, onChange }: PagerProps) {
  const [first, single] = [tokens.length * PAGE_SIZE + 1, !next && tokens.length === 0];
  return (
    <div className="row">
      <span className="muted numeric" role="status">
        {single
          ? text.count({ n: count - forTesting, forTesting })
          : text.range({ first: format.number(first), last: format.number(first + count - 1) })}
      </span>
      {!single && (
        <>
          <IconButton
            icon={ChevronLeft}
            label={text.previous}
            disabled={tokens.length === 0}
            onClick={() => onChange(tokens.slice(0, -1))}
          />
          <IconButton
            icon={ChevronRight}
            label={text.next}
            disabled={!next}
            onClick={() => onChange([...tokens, next!])}
          />
        </>
      )}
    </div>
  );
}

const startOf = ({ starts_at: at }: Team) => at && (timeOf(at) % MINUTE ? format.exactTime : format.time)(at);

/** The server sorts by id. A complete list is sorted by name. */
function TeamTable({ teams, complete }: { teams: Team[]; complete: boolean }) {
  const hunt = useHunt();
  const [invited, setInvited] = useState<Team>();
  const columns: (Column<Team> | false)[] = [
    {
      header: text.fields.team,
      cell: (team) => (
        <>
          <Link to={`h/${hunt.id}/teams/${team.id}`} dir="auto" className="team-name">
            {team.name}
          </Link>{' '}
          <TeamChips team={team} /> {hunt.state !== 'draft' && hunt.state !== 'closed' && <PackChip team={team} />}
          <div className="team-start muted small">{startOf(team)}</div>
        </>
      ),
    },
    teams.some((team) => team.division) && {
      header: text.fields.division,
      cell: (team) => <bdi>{divisionTitle(hunt, team.division)}</bdi>,
    },
    teams.some((team) => team.categories) && {
      header: text.fields.categories,
      optional: true,
      cell: (team) => <bdi>{categoryTitles(hunt, team.categories)}</bdi>,
    },
    teams.some((team) => team.starts_at) && {
      header: text.fields.start,
      optional: true,
      cell: (team) => <span className="team-start-time">{startOf(team)}</span>,
    },
    {
      header: text.fields.code,
      optional: true,
      cell: (team) => <span className="mono team-code">{team.join_code}</span>,
    },
    { header: text.fields.solved, kind: 'number', optional: true, cell: (team) => format.number(team.solves) },
    { header: text.fields.score, kind: 'number', cell: (team) => format.number(team.score) },
    {
      header: text.invite.title,
      kind: 'actions',
      cell: (team) => (
        <IconButton
          variant="quiet"
          icon={QrCode}
          label={text.invite.show({ team: team.name })}
          onClick={() => setInvited(team)}
        />
      ),
    },
  ];
  return (
    <>
      <Table
        label={text.title}
        columns={columns.filter((column) => column !== false)}
        rows={complete ? [...teams].sort(byDivisionAndName) : teams}
        rowKey={(team) => team.id}
        empty={
          <Empty icon={SearchX} title={text.noMatch}>
            {text.noMatchHelp}
          </Empty>
        }
      />
      {invited && (
        <Dialog title={invited.name} onClose={() => setInvited(undefined)}>
          <Invitation team={invited} />
        </Dialog>
      )}
    </>
  );
}
