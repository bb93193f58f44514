import { huntId, huntPath, shareUrl, useGameState } from '../data';
import { fragmentCode } from './links';
import { stored } from './storage';

/** The codes of the join link and the station link that opened this tab, until they are used. */
export const openedCodes = {
  join: stored(`${huntId}/join`, '', 'sessionStorage'),
  station: stored(`${huntId}/station`, '', 'sessionStorage'),
};

/** Moves a link's code out of the address bar, so that it is not shared or bookmarked by accident. */
export function takeLinkCode(): void {
  const current = location.pathname.slice(huntPath().length).replace(/^\/|\/$/g, '');
  if (location.hash && (current === 'join' || current === 'c')) {
    openedCodes[current === 'c' ? 'station' : 'join'].set(fragmentCode(location.hash));
    history.replaceState(history.state, '', location.pathname);
  }
}

/** Returns the URLs under which this hunt's links may have been printed. */
export function useLinkBases(): string[] {
  const { hunt } = useGameState();
  return [location.origin + huntPath(), ...(hunt ? [shareUrl(hunt)] : [])];
}
