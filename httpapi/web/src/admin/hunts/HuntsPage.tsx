import {
  Copy,
  Lock,
  MapPinned,
  Package,
  Pencil,
  Plus,
  Printer,
  Radio,
  Repeat,
  SearchX,
  Trash2,
  UserRound,
} from 'lucide-preact';
import { useState, type ComponentType } from 'preact/compat';
import { phaseOf, type Phase } from '../../data/phase';
import { format } from '../../i18n';
import { frame, hunts as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Chip } from '../../ui/Callout';
import { Empty } from '../../ui/Empty';
import { Mark } from '../../ui/Mark';
import { Link, navigate } from '../../ui/router';
import { BackupMismatches, BackupReminder, useClusterStatus } from '../cluster/BackupWarnings';
import { useNow, useQuery, useStaff, type Hunt } from '../data';
import { MAX_HUNTS, nameOfRun, readHunts } from '../data/hunt';
import { RetentionChip } from '../frame/Retention';
import { icons, sectionsOf } from '../frame/sections';
import { AddressWarning, Loaded, Menu, Page, PhaseChip, SearchBox } from '../ui';
import { DuplicateDialog } from './Duplicate';
import { GiveCopyDialog } from './GiveCopy';
import './hunts.css';
import { QuotaNotice } from './QuotaNotice';
import { NameRunDialog, RunAgainDialog } from './RunAgain';
import { DeleteHunt, Trash } from './Trash';

const order: Phase[] = ['running', 'paused', 'upcoming', 'draft', 'over'];
const SHOWN_AT_ONCE = 60;
/** A shorter list needs no search. */
const SEARCH_FROM = 10;

export default function HuntsPage() {
  const staff = useStaff();
  // An organizer of one hunt is also sent the public ones.
  const query = useQuery(staff.hunt ?? '', async () =>
    (await readHunts({ search: staff.hunt })).filter(({ id }) => !staff.hunt || id === staff.hunt),
  );
  const create = !staff.hunt && !!query.data?.length && (
    <Link to="new" className="button primary">
      <Plus />
      {text.create}
    </Link>
  );
  const cluster = useClusterStatus(staff.role === 'admin');
  return (
    <Page title={text.title} actions={create}>
      {staff.role === 'creator' && <QuotaNotice />}
      <BackupMismatches cluster={cluster} />
      <Loaded query={query}>
        {(hunts) => (hunts.length > 0 ? <List hunts={hunts} /> : !staff.hunt && <Welcome />)}
      </Loaded>
      {query.data && <Trash />}
      {query.data && <BackupReminder cluster={cluster} />}
    </Page>
  );
}

function Welcome() {
  return (
    <div className="panel welcome">
      <div className="brand">
        <Mark size={64} className="stacking" />
        <h2>{text.welcome}</h2>
        <p className="muted">{text.welcomeHelp}</p>
        <Link to="new" className="button primary">
          <Plus />
          {text.createFirst}
        </Link>
      </div>
      <ol className="plain">
        {[MapPinned, Printer, Radio].map((Icon, i) => (
          <li key={i}>
            <span className="stone tone-accent">
              <Icon />
            </span>
            <div>
              <h3>{Object.values(text.steps)[i]!.title}</h3>
              <p className="muted">{Object.values(text.steps)[i]!.help}</p>
            </div>
          </li>
        ))}
      </ol>
    </div>
  );
}

function List({ hunts }: { hunts: Hunt[] }) {
  const now = useNow(10_000);
  const [search, setSearch] = useState('');
  const [limit, setLimit] = useState(SHOWN_AT_ONCE);
  const [open, setOpen] = useState<OpenDialog>();
  const rank = (hunt: Hunt) => order.indexOf(phaseOf(hunt, now));

  // A list that is cut short lacks the older hunts, so the server must search. Its last result shows meanwhile.
  const partial = hunts.length >= MAX_HUNTS;
  const remote = partial ? search.trim() : '';
  const searched = useQuery(remote, async () => (remote ? readHunts({ search: remote }) : undefined), { keep: true });
  const found = groupRuns(
    ((remote && searched.data) || hunts)
      .filter(({ id, title }) => `${id} ${title}`.toLowerCase().includes(search.trim().toLowerCase()))
      .sort((a, b) => rank(a) - rank(b) || a.title.localeCompare(b.title)),
  );
  return (
    <>
      <AddressWarning hunt={hunts[0]!} />
      {(hunts.length >= SEARCH_FROM || search) && (
        <div className="row">
          <SearchBox label={text.search} value={search} onChange={setSearch} />
          {partial && !remote && <span className="muted small">{text.partial}</span>}
        </div>
      )}
      {found.length === 0 && <Empty icon={SearchX} title={text.noMatch} />}
      <ul className="plain hunt-cards">
        {found.slice(0, limit).map((runs) => (
          <Card key={runs[0]!.id} runs={runs} now={now} onOpen={setOpen} />
        ))}
      </ul>
      {found.length > limit && <Button onClick={() => setLimit(limit + SHOWN_AT_ONCE)}>{text.more}</Button>}
      {open && <open.Dialog hunt={open.hunt} onClose={() => setOpen(undefined)} />}
    </>
  );
}

function schedule(hunt: Hunt, now: number): string | undefined {
  const { starts_at: start, ends_at: end } = hunt;
  const time = (at: string) => format.time(at, now, hunt.time_zone);
  if (start && hunt.state === 'draft') return text.unscheduled({ time: time(start) });
  if (start && now < Date.parse(start)) return text.starts({ time: time(start) });
  if (end && now >= Date.parse(end)) return text.ended({ time: time(end) });
  return end && hunt.state !== 'closed' ? text.ends({ time: time(end) }) : undefined;
}

/** Returns the runs of each series, newest first. The series keep the order of their first hunts in the list. */
function groupRuns(hunts: Hunt[]): Hunt[][] {
  const groups = new Map<string, Hunt[]>();
  for (const hunt of hunts) {
    const series = hunt.series ?? hunt.id;
    groups.set(series, [...(groups.get(series) ?? []), hunt]);
  }
  return [...groups.values()].map((runs) => runs.sort((a, b) => (b.run ?? 1) - (a.run ?? 1)));
}

interface OpenDialog {
  Dialog: ComponentType<{ hunt: Hunt; onClose: () => void }>;
  hunt: Hunt;
}

interface Actions {
  onOpen: (dialog: OpenDialog) => void;
}

function HuntMenu({ hunt, name, onOpen }: Actions & { hunt: Hunt; name: string }) {
  const staff = useStaff();
  const label = text.actions({ hunt: name });
  const opens = (Dialog: OpenDialog['Dialog']) => () => onOpen({ Dialog, hunt });
  const duplicate = { label: text.duplicate.action, icon: Copy, onSelect: opens(DuplicateDialog) };

  // The list does not say whether a creator is an organizer or a judge of a hunt to which it was invited. The server
  // rejects a judge's copy.
  if (staff.role === 'creator' && hunt.owner !== staff.owner) return <Menu label={label} items={[duplicate]} />;

  const items = sectionsOf(staff, hunt).ofHunt.map((section) => ({
    label: frame.sections[section],
    icon: icons[section],
    onSelect: () => navigate(`h/${hunt.id}/${section}`),
  }));
  if (!staff.hunt) {
    items.push({ label: text.runs.action, icon: Repeat, onSelect: opens(RunAgainDialog) }, duplicate);
  }
  return (
    <Menu
      label={label}
      items={[
        ...items,
        { label: text.give.action, icon: Package, onSelect: opens(GiveCopyDialog) },
        { label: text.runs.rename, icon: Pencil, onSelect: opens(NameRunDialog) },
        { label: text.delete.action, icon: Trash2, danger: true, onSelect: opens(DeleteHunt) },
      ]}
    />
  );
}

function Card({ runs, now, ...actions }: Actions & { runs: Hunt[]; now: number }) {
  const staff = useStaff();
  const hunt = runs[0]!;
  const isInvited = staff.role === 'creator' && hunt.owner !== staff.owner;
  // A judge may not read the retention, and is not told the owner either.
  const showsRetention = (run: Hunt) => staff.role !== 'creator' || !!run.owner;
  return (
    <li className="panel">
      <div className="row">
        <div className="row wrap">
          <PhaseChip hunt={hunt} />
          {(hunt.run || hunt.run_name) && <Chip>{nameOfRun(hunt)}</Chip>}
          {!hunt.public && <Chip icon={Lock}>{text.private}</Chip>}
        </div>
        <HuntMenu hunt={hunt} name={hunt.title} {...actions} />
      </div>
      <h2 dir="auto">
        <Link to={`h/${hunt.id}`}>{hunt.title}</Link>
      </h2>
      <p className="facts">{schedule(hunt, now)}</p>
      {(isInvited || (hunt.owner_name && hunt.owner !== staff.owner)) && (
        <p className="facts hunt-owner">
          <UserRound />
          {isInvited ? (
            text.invited({ hasOwner: !!hunt.owner_name, owner: hunt.owner_name ?? '' })
          ) : staff.role === 'admin' ? (
            <Link to={`owners/${hunt.owner}`}>
              <bdi>{hunt.owner_name}</bdi>
            </Link>
          ) : (
            <bdi>{hunt.owner_name}</bdi>
          )}
        </p>
      )}
      {showsRetention(hunt) && <RetentionChip hunt={hunt} />}
      {runs.length > 1 && (
        <ul className="plain hunt-runs" aria-label={text.runs.others({ hunt: hunt.title })}>
          {runs.slice(1).map((run) => (
            <li key={run.id}>
              <div className="row">
                <Link to={`h/${run.id}`}>{nameOfRun(run)}</Link>
                <PhaseChip hunt={run} />
                <span className="muted small grow" dir="auto">
                  {run.title === hunt.title ? schedule(run, now) : run.title}
                </span>
                <HuntMenu hunt={run} name={nameOfRun(run)} {...actions} />
              </div>
              {showsRetention(run) && <RetentionChip hunt={run} />}
            </li>
          ))}
        </ul>
      )}
    </li>
  );
}
