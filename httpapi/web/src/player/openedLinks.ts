import { stored } from '../data/stored';
import { huntId, huntPath, shareUrl, useGameState } from './data';
import { fragmentCode, registrationCodeIn } from './links';

/** The codes of the join link and the station link that opened this tab, until they are used. */
export const openedCodes = {
  join: stored(`${huntId}/join`, '', 'sessionStorage'),
  station: stored(`${huntId}/station`, '', 'sessionStorage'),
};

/** Returns the registration code of the invitation that opened this page, or the empty string. */
export function invitedCode(): string {
  return registrationCodeIn(location.hash);
}

/**
 * Reads the code of a link. It stays in the address bar until it is used, because "Open in browser" in another app's
 * built-in browser passes on only the address.
 */
export function takeLinkCode(): void {
  const current = location.pathname.slice(huntPath().length).replace(/^\/|\/$/g, '');
  if (location.hash && (current === 'join' || current === 'c')) {
    openedCodes[current === 'c' ? 'station' : 'join'].set(fragmentCode(location.hash));
  }
}

/** Returns the URLs under which this hunt's links may have been printed. */
export function useLinkBases(): string[] {
  const { hunt } = useGameState();
  const own = [location.origin + huntPath(), ...(hunt ? [shareUrl(hunt)] : [])];
  const series = hunt?.series;
  return series ? own.flatMap((base) => [base, base.replace(/[^/]+$/, series)]) : own;
}
