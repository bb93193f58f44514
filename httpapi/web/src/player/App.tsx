import { lazy, useEffect } from 'preact/compat';
import { setOccasion } from '../i18n';
import { followHuntLanguages } from '../i18n/choice';
import { MediaUrl } from '../ui/Markdown';
import { Redirect, usePath } from '../ui/router';
import { useAppBrand } from './brand';
import { ClueList } from './clues/ClueList';
import { ClueScreen } from './clues/ClueScreen';
import { mediaUrl, useGameState } from './data';
import { Boundary } from './frame/Boundary';
import { Frame } from './frame/Frame';
import { Connecting, Join } from './join/Join';
import { useOwnLink } from './join/Returning';
import { invitedCode, openedCodes } from './openedLinks';
import { Lobby } from './screens/Lobby';
import { Messages } from './screens/Messages';
import { Results } from './screens/Results';
import { Station } from './screens/Station';
import { TeamScreen } from './screens/TeamScreen';
import { useCell } from './storage';
import { usePlay } from './usePlay';

const Album = lazy(() => import('./album/Album'));
const Keepsake = lazy(() => import('./keepsake/Keepsake'));
const Leaderboard = lazy(() => import('./screens/Leaderboard'));
const SimpleScreen = lazy(() => import('./clues/SimpleScreen'));
const MapScreen = lazy(() => import('./map/MapScreen'));

export function App() {
  return (
    <MediaUrl value={mediaUrl}>
      <Boundary>
        <Session />
      </Boundary>
    </MediaUrl>
  );
}

function Session() {
  const { session, hunt, team, clues } = useGameState();
  const [joinCode] = useCell(openedCodes.join);
  const path = usePath();
  if (hunt) setOccasion(hunt.occasion);
  useAppBrand(hunt);
  const languages = session === 'joined' && path !== 'join' ? hunt?.languages : undefined;
  useEffect(() => followHuntLanguages(languages), [languages]);
  const isOwnLink = useOwnLink();
  if (session === 'loading') return <Connecting />;

  // A class may share a tablet, so the code on its board must not open the answers of the previous pupil.
  const asksWho = path === 'join' && joinCode ? !isOwnLink : hunt?.occasion === 'lesson' && !!invitedCode();
  if (session !== 'joined' || !hunt || !team || asksWho) return <Join key={joinCode} />;

  const screen = <Screen path={path} />;
  const isSimple = clues.some(({ meta }) => (meta as { screen?: unknown } | undefined)?.screen === 'simple');
  return <Frame key={team.id}>{isSimple ? <SimpleScreen>{screen}</SimpleScreen> : screen}</Frame>;
}

function Screen({ path }: { path: string }) {
  const { hunt, team, phase, finished } = usePlay();
  const [section, id] = path.split('/');
  if (section === 'clues' && id) return <ClueScreen id={id} />;
  if (section === 'results' && finished) return <Results />;
  if (section === 'keepsake' && (finished || phase === 'ended') && !team.verdicts_withheld) return <Keepsake />;
  switch (section) {
    case 'c':
      return <Station />;
    case 'map':
      return <MapScreen focus={id} />;
    case 'leaderboard':
      return hunt.leaderboard === 'none' ? <Redirect to="" /> : <Leaderboard />;
    case 'album':
      return hunt.privacy?.album ? <Album /> : <Redirect to="" />;
    case 'messages':
      return <Messages />;
    case 'team':
      return <TeamScreen />;
    default:
      return phase === 'lobby' ? <Lobby /> : phase === 'ended' ? <Results /> : <ClueList />;
  }
}
