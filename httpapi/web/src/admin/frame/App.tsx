import { CloudOff, SearchX } from 'lucide-preact';
import { Component, lazy, Suspense, useCallback, type ComponentType, type ReactNode } from 'preact/compat';
import { useObservable } from '../../data/live';
import { format, setOccasion, t } from '../../i18n';
import { frame as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Empty, Loading } from '../../ui/Empty';
import { MediaUrl } from '../../ui/MediaUrl';
import { Link, Redirect, usePath } from '../../ui/router';
import { Toasts } from '../../ui/Toasts';
import { mediaUrl, useStaff, type Hunt, type Live } from '../data';
import { CurrentHunt, staffIn, useHuntSource } from '../data/hunt';
import { invitation } from '../data/invitation';
import { session, type Staff } from '../data/session';
import { InTrash } from '../hunts/InTrash';
import type { Layout } from '../occasions/layouts';
import { TimeWarning } from '../repair/TimeWarning';
import { ConfirmResults } from '../results/ConfirmResults';
import { useRoute, type Route } from '../route';
import { FirstTeams } from '../teams/FirstTeams';
import { Loaded } from '../ui';
import { LostPlay } from './Disruptions';
import { Frame } from './Frame';
import { InvitationPage } from './InvitationPage';
import { ProviderCallback } from './ProviderSignIn';
import { sectionsOf, useLayout, type Section } from './sections';
import { ReplaceSession, SignInAgain, SignInPage } from './SignIn';
import { Working } from './Working';

const pages: Record<Section | 'new' | 'team', ComponentType> = {
  hunts: lazy(() => import('../hunts/HuntsPage')),
  new: lazy(() => import('../occasions/NewHunt')),
  hide: lazy(() => import('../hiding/HidePage')),
  online: lazy(() => import('../online/OnlinePage')),
  owners: lazy(() => import('../owners/OwnersPage')),
  cluster: lazy(() => import('../cluster/ClusterPage')),
  audit: lazy(() => import('../audit/AuditPage')),
  build: lazy(() => import('../editor/EditorPage')),
  teams: lazy(() => import('../teams/TeamsPage')),
  team: lazy(() => import('../teams/TeamPage')),
  visits: lazy(() => import('../visits/VisitsPage')),
  live: lazy(() => import('../live/LivePage')),
  inbox: lazy(() => import('../inbox/InboxPage')),
  gallery: lazy(() => import('../inbox/GalleryPage')),
  prizes: lazy(() => import('../prizes/PrizesPage')),
  results: lazy(() => import('../results/ResultsPage')),
};

export function App() {
  const { state, staff } = useObservable(session);
  const secret = useObservable(invitation);
  if (usePath() === 'signin') return <ProviderCallback />;
  if (state === 'loading') return <Loading />;
  if (secret) return <InvitationPage key={secret} secret={secret} />;
  if (!staff) return <SignInPage />;
  return (
    <>
      <Console />
      <Toasts className="snackbars" role="status" />
      <Working />
      <ReplaceSession />
      {state === 'expired' && <SignInAgain />}
    </>
  );
}

const isInTrash = ({ error }: Live<unknown>) => error?.reason === 'in_trash';

function Console() {
  const route = useRoute();
  const { connection, ...hunt } = useHuntSource(route.hunt);
  const staff = staffIn(useStaff(), hunt.data);
  const resolveMedia = useCallback((id: string) => mediaUrl(route.hunt, id), [route.hunt]);
  const layout = useLayout(hunt.data);
  format.setZone(hunt.data?.time_zone);
  setOccasion(route.page === 'new' ? route.rest[0] : hunt.data?.occasion);
  return (
    <CurrentHunt value={hunt.data}>
      <MediaUrl value={resolveMedia}>
        <Frame hunt={hunt.data} connection={connection}>
          {isInTrash(hunt) && <InTrash hunt={route.hunt} />}
          {hunt.data && <LostPlay hunt={hunt.data} />}
          {hunt.data && staff.role !== 'judge' && (
            <TimeWarning hunt={hunt.data.id} title={hunt.data.title} className="console-time-warning" />
          )}
          {/* After a restore, the numbers in an open list or dialog may name other photos or adjustments. */}
          <Boundary key={`${route.hunt}/${route.page}/${hunt.data?.restored_at}`}>
            {content(route, staff, hunt, layout)}
          </Boundary>
        </Frame>
      </MediaUrl>
      {hunt.data && <FirstTeams hunt={hunt.data.id} />}
      <ConfirmResults />
    </CurrentHunt>
  );
}

function content(route: Route, staff: Staff, hunt: Live<Hunt | undefined>, layout?: Layout): ReactNode {
  const { global, ofHunt } = sectionsOf(staff, hunt.data);
  if (!route.hunt) {
    if (staff.role === 'judge') return <Redirect to={`h/${staff.hunt}`} />;
    if (route.page === 'new') return <pages.new />;
    const section = global.find((name) => name === (route.page || 'hunts'));
    const Content = section ? pages[section] : NotFound;
    return <Content />;
  }
  if (!hunt.data && isInTrash(hunt)) return null;
  if (!hunt.data && ['not_found', 'forbidden'].includes(hunt.error?.code ?? '')) return <NotFound />;
  if (!hunt.data) return <Loaded query={hunt}>{() => null}</Loaded>;
  // Other pages may lead to one that the navigation omits, such as the teams of a trail.
  const section = [...ofHunt, ...sectionsOf(staff).ofHunt].find((name) => name === route.page);
  if (!section) {
    const running = layout?.running ?? (ofHunt.includes('visits') ? 'visits' : 'live');
    const first = staff.role === 'judge' ? 'inbox' : hunt.data.state === 'draft' ? 'build' : running;
    return <Redirect to={`h/${route.hunt}/${first}`} />;
  }
  if (section === 'teams' && route.rest[0]) return <pages.team key={route.rest[0]} />;
  const Content = pages[section];
  return <Content />;
}

function NotFound() {
  const { role } = useStaff();
  return (
    <div className="empty-state">
      <Empty icon={SearchX} title={text.notFound}>
        {text.notFoundHelp}
      </Empty>
      <Link to="" className="button secondary">
        {role === 'judge' ? text.toYourHunt : text.toHunts}
      </Link>
    </div>
  );
}

/** Shows progress while a page's code loads, and offers a reload if it cannot be loaded or fails to render. */
class Boundary extends Component<{ children: ReactNode }> {
  state = { failed: false };

  static getDerivedStateFromError(error: unknown) {
    reportError(error);
    return { failed: true };
  }

  render() {
    if (!this.state.failed) return <Suspense fallback={<Loading />}>{this.props.children}</Suspense>;
    return (
      <div className="empty-state" role="alert">
        <Empty icon={CloudOff} title={text.crashed}>
          {text.crashedHelp}
        </Empty>
        <Button onClick={() => location.reload()}>{t.common.reload}</Button>
      </div>
    );
  }
}
