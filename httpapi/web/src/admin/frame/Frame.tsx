import {
  BookOpen,
  CalendarClock,
  CircleUser,
  ExternalLink,
  LogOut,
  MonitorPlay,
  Smartphone,
  UserPlus,
  WifiOff,
} from 'lucide-preact';
import { useEffect, useRef, useState, type ReactNode } from 'preact/compat';
import { reachable } from '../../data/api';
import { useObservable } from '../../data/live';
import type { Connection } from '../../data/model';
import { huntPath, prefix } from '../../data/page';
import { format } from '../../i18n';
import { frame as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { LanguageMenu } from '../../ui/LanguageMenu';
import { Mark } from '../../ui/Mark';
import { Link, navigate } from '../../ui/router';
import { Segmented } from '../../ui/Segmented';
import { theme, themes } from '../../ui/theme';
import { forgetAllDrafts, huntsWithDrafts } from '../editor/storage';
import { useAction, useStaff, type Hunt } from '../data';
import { nameOfRun } from '../data/hunt';
import { signOut } from '../data/session';
import { useRoute } from '../route';
import { PhaseChip } from '../ui';
import { ColleaguesDialog } from './ColleaguesDialog';
import { Disruptions } from './Disruptions';
import './frame.css';
import { OpenItems } from './OpenItems';
import { RetentionBanner } from './Retention';
import { icons, sectionsOf, useLayout, type Section } from './sections';
import { StorageWarning } from './Storage';

interface Props {
  hunt?: Hunt;
  connection?: Connection;
  children: ReactNode;
}

/** The navigation around a page: a sidebar on a desktop, and bars at the top and the bottom on a phone. */
export function Frame({ hunt, connection, children }: Props) {
  const [route, staff] = [useRoute(), useStaff()];
  const [accountOpen, setAccountOpen] = useState(false);
  const [inviting, setInviting] = useState(false);
  const offline = useObservable(reachable) === false;
  const { global, ofHunt } = sectionsOf(staff, hunt);
  const layout = useLayout(hunt);
  const main = useRef<HTMLElement>(null);
  // A navigation removes the focused link if it was in the page.
  useEffect(() => {
    if (document.activeElement === document.body) main.current?.focus({ preventScroll: true });
  }, [route.hunt, route.page, route.rest[0]]);

  const current = route.hunt || !['', 'new'].includes(route.page) ? route.page : 'hunts';
  // Inside a hunt its own sections need the room, and one computer seldom needs administration.
  // What is not listed is reached through the account.
  const always: Section[] = route.hunt || staff.single_node ? ['hunts'] : ['hunts', 'owners', 'cluster'];
  const listed = global.filter((section) => always.includes(section) || section === current);
  function invite() {
    setAccountOpen(false);
    setInviting(true);
  }

  // Teams can ask for help in any hunt. If an occasion has no entry for the inbox, the entry appears while items wait.
  const onDemand: Section[] = layout && !layout.sections.includes('inbox') ? ['inbox'] : [];
  const huntSections = [...(layout?.sections ?? ofHunt), ...onDemand];
  const link = (section: Section, to: string) => {
    const Icon = icons[section];
    return (
      <Link
        key={section}
        to={to}
        data-on-demand={onDemand.includes(section)}
        aria-current={section === current ? 'page' : undefined}
      >
        <Icon />
        {text.sections[section]}
        {section === 'inbox' && hunt && <OpenItems hunt={hunt} />}
      </Link>
    );
  };
  return (
    <div className="console-frame" data-page={route.page}>
      <button type="button" className="console-skip" onClick={() => main.current?.focus()}>
        {text.skip}
      </button>
      <header className="console-side brand">
        <Link to="" className="console-logo" aria-label={text.home}>
          <Mark size={28} />
          <span className={hunt && 'on-desktop'}>{text.product}</span>
        </Link>
        {hunt && (
          <div className="console-hunt">
            <strong dir="auto">{hunt.title}</strong>
            {(hunt.run || hunt.run_name) && <span className="small">{nameOfRun(hunt)}</span>}
            <PhaseChip hunt={hunt} />
          </div>
        )}
        <nav className="console-nav" aria-label={text.navigation}>
          {route.hunt && <div>{huntSections.map((section) => link(section, `h/${route.hunt}/${section}`))}</div>}
          {hunt && !layout && (
            <div className="on-desktop">
              <BoardLink hunt={hunt} />
              {staff.role !== 'judge' && (
                <button type="button" onClick={invite}>
                  <UserPlus />
                  {text.colleagues.title}
                </button>
              )}
            </div>
          )}
          {global.length > 0 && (
            <div className={route.hunt && 'on-desktop'}>
              {listed.map((section) => link(section, section === 'hunts' ? '' : section))}
            </div>
          )}
        </nav>
        <button
          type="button"
          className="console-account"
          // Voice control finds a button by the words that it shows, so its name starts with all of them.
          aria-label={text.account.open({
            shown: [staff.name || text.roles[staff.role], ...(connection ? [text.connection[connection]] : [])].join(
              ', ',
            ),
          })}
          onClick={() => setAccountOpen(true)}
        >
          <CircleUser />
          <span className="on-desktop grow">
            {staff.name ? (
              <span className="console-account-name" title={staff.name}>
                {staff.name}
              </span>
            ) : (
              text.roles[staff.role]
            )}{' '}
            {connection && <span className={`console-connection ${connection}`}>{text.connection[connection]}</span>}
          </span>
        </button>
      </header>
      <main ref={main} className="console-main" tabIndex={-1}>
        <div role="status">
          {offline && (
            <p className="console-warning">
              <WifiOff />
              {text.offline}
            </p>
          )}
          {staff.desktop && <Disruptions hunt={route.hunt} />}
          {hunt?.document && <StorageWarning hunt={hunt.id} />}
        </div>
        {hunt && ofHunt.includes('results') && <RetentionBanner hunt={hunt} />}
        {hunt && ofHunt.includes('live') && route.page !== 'live' && <UnscheduledBanner hunt={hunt} />}
        {children}
      </main>
      {accountOpen && <Account hunt={hunt} onInvite={invite} onClose={() => setAccountOpen(false)} />}
      {inviting && hunt && <ColleaguesDialog onClose={() => setInviting(false)} />}
    </div>
  );
}

function UnscheduledBanner({ hunt }: { hunt: Hunt }) {
  if (hunt.state !== 'draft' || !hunt.starts_at) return null;
  return (
    <p className="console-warning">
      <CalendarClock />
      <span className="grow">
        {text.unscheduled.warning({ time: format.time(hunt.starts_at) })}{' '}
        <Link to={`h/${hunt.id}/live`}>{text.unscheduled.action}</Link>
      </span>
    </p>
  );
}

function BoardLink({ hunt, className }: { hunt: Hunt; className?: string }) {
  return (
    <a className={className} href={`${huntPath(hunt.id)}/board`} target="_blank">
      <MonitorPlay />
      {text.bigScreen}
      <ExternalLink className="console-external" />
    </a>
  );
}

function Account({ hunt, onInvite, onClose }: { hunt?: Hunt; onInvite: () => void; onClose: () => void }) {
  const staff = useStaff();
  const { busy, error, run } = useAction();
  const administration = sectionsOf(staff).global.filter((section) => section !== 'hunts');
  const drafts = huntsWithDrafts();
  return (
    <Dialog title={text.roles[staff.role]} onClose={onClose}>
      <p className="muted">
        {text.account.scope({ role: staff.role, hasHunt: !!staff.hunt, hunt: staff.hunt ?? '' })}{' '}
        {staff.expires_at && text.account.expires({ time: format.time(staff.expires_at) })}
      </p>
      <Segmented
        label={text.account.theme}
        options={themes.map((value) => ({ value, label: text.account.themes[value] }))}
        value={useObservable(theme)}
        onChange={(value) => theme.set(value)}
      />
      <LanguageMenu scope="admin" />
      {hunt && (
        <div className="pair">
          <a className="button secondary" href={huntPath(hunt.id)} target="_blank">
            <Smartphone />
            {text.playerApp}
            <ExternalLink className="console-external" />
          </a>
          <BoardLink hunt={hunt} className="button secondary" />
        </div>
      )}
      {hunt && staff.role !== 'judge' && (
        <div className="pair">
          <Button icon={UserPlus} onClick={onInvite}>
            {text.colleagues.title}
          </Button>
          <Button icon={icons.hunts} onClick={() => (onClose(), navigate(''))}>
            {text.toHunts}
          </Button>
        </div>
      )}
      {administration.length > 0 && (
        <div className="pair">
          {administration.map((section) => (
            <Button key={section} icon={icons[section]} onClick={() => (onClose(), navigate(section))}>
              {text.sections[section]}
            </Button>
          ))}
        </div>
      )}
      {drafts.length > 0 && <Callout tone="warn">{text.account.unsaved({ hunts: drafts.join(', ') })}</Callout>}
      <Alert>{error}</Alert>
      <div className="pair">
        <a className="button secondary" href={`${prefix}/docs`} target="_blank">
          <BookOpen />
          {text.account.api}
        </a>
        <Button icon={LogOut} busy={busy} onClick={() => run(() => signOut().then(forgetAllDrafts))}>
          {text.account.signOut}
        </Button>
      </div>
    </Dialog>
  );
}
