import { Lock, MapPinned, Plus, Printer, Radio, SearchX, Trash2 } from 'lucide-preact';
import { useState } from 'preact/compat';
import { phaseOf, type Phase } from '../../data/phase';
import { format } from '../../i18n';
import { frame, hunts as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Chip } from '../../ui/Callout';
import { Empty } from '../../ui/Empty';
import { Mark } from '../../ui/Mark';
import { Link, navigate } from '../../ui/router';
import { api, useNow, useQuery, useStaff, type Hunt } from '../data';
import { readHunts } from '../data/hunt';
import { RetentionChip } from '../frame/Retention';
import { icons, sectionsOf } from '../frame/sections';
import { AddressWarning, ConfirmAction, Loaded, Menu, Page, PhaseChip, SearchBox, toast } from '../ui';
import './hunts.css';

const order: Phase[] = ['running', 'paused', 'upcoming', 'draft', 'over'];
const SHOWN_AT_ONCE = 60;
/** A shorter list needs no search. */
const SEARCH_FROM = 10;

export default function HuntsPage() {
  const staff = useStaff();
  // An organizer of one hunt is also sent the public ones.
  const query = useQuery(staff.hunt ?? '', async () =>
    (await readHunts()).filter(({ id }) => !staff.hunt || id === staff.hunt),
  );
  const create = !staff.hunt && !!query.data?.length && (
    <Link to="new" className="button primary">
      <Plus />
      {text.create}
    </Link>
  );
  return (
    <Page title={text.title} actions={create}>
      <Loaded query={query}>{(hunts) => (hunts.length === 0 ? <Welcome /> : <List hunts={hunts} />)}</Loaded>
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
  const [deleting, setDeleting] = useState<Hunt>();
  const rank = (hunt: Hunt) => order.indexOf(phaseOf(hunt, now));
  const found = hunts
    .filter(({ id, title }) => `${id} ${title}`.toLowerCase().includes(search.trim().toLowerCase()))
    .sort((a, b) => rank(a) - rank(b) || a.title.localeCompare(b.title));
  return (
    <>
      <AddressWarning hunt={hunts[0]!} />
      {(hunts.length >= SEARCH_FROM || search) && (
        <div className="row">
          <SearchBox label={text.search} value={search} onChange={setSearch} />
        </div>
      )}
      {found.length === 0 && <Empty icon={SearchX} title={text.noMatch} />}
      <ul className="plain hunt-cards">
        {found.slice(0, limit).map((hunt) => (
          <Card key={hunt.id} hunt={hunt} now={now} onDelete={() => setDeleting(hunt)} />
        ))}
      </ul>
      {found.length > limit && <Button onClick={() => setLimit(limit + SHOWN_AT_ONCE)}>{text.more}</Button>}
      {deleting && <DeleteHunt hunt={deleting} onClose={() => setDeleting(undefined)} />}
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

function Card({ hunt, now, onDelete }: { hunt: Hunt; now: number; onDelete: () => void }) {
  const sections = sectionsOf(useStaff()).ofHunt.map((section) => ({
    label: frame.sections[section],
    icon: icons[section],
    onSelect: () => navigate(`h/${hunt.id}/${section}`),
  }));
  return (
    <li className="panel">
      <div className="row">
        <PhaseChip hunt={hunt} />
        {!hunt.public && <Chip icon={Lock}>{text.private}</Chip>}
        <Menu
          label={text.actions({ hunt: hunt.title })}
          items={[...sections, { label: text.delete.action, icon: Trash2, danger: true, onSelect: onDelete }]}
        />
      </div>
      <h2 dir="auto">
        <Link to={`h/${hunt.id}`}>{hunt.title}</Link>
      </h2>
      <p className="facts">
        <span className="mono">{hunt.id}</span>
        {schedule(hunt, now)}
      </p>
      <RetentionChip hunt={hunt} />
    </li>
  );
}

function DeleteHunt({ hunt, onClose }: { hunt: Hunt; onClose: () => void }) {
  async function submit() {
    await api.DELETE('/v1/hunts/{hunt}', { params: { path: { hunt: hunt.id } } });
    toast(text.delete.done({ hunt: hunt.title }));
  }
  return (
    <ConfirmAction
      danger
      title={text.delete.title({ hunt: hunt.title })}
      action={text.delete.action}
      phrase={hunt.id}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{text.delete.help}</p>
      <p>
        <Link to={`h/${hunt.id}/results`}>{text.delete.export}</Link>
      </p>
    </ConfirmAction>
  );
}
