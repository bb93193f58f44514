/** Navigation within the player app. A path is relative to the hunt's, such as "" or "clues/bridge". */

import { useSyncExternalStore, type ComponentProps, type MouseEvent } from 'preact/compat';
import { huntId, huntPath, shareUrl, useGameState } from '../data';
import { Cell } from '../data/observable';
import { fragmentCode } from './links';
import { stored } from './storage';

const path = new Cell('');

/** The codes of the join link and the station link that opened this tab, until they are used. */
export const openedCodes = {
  join: stored(`${huntId}/join`, '', 'sessionStorage'),
  station: stored(`${huntId}/station`, '', 'sessionStorage'),
};

/** Follows the address bar. A link's code is moved out of it, so that it is not shared or bookmarked by accident. */
export function startRouter(): void {
  readLocation();
  addEventListener('popstate', readLocation);
}

function readLocation() {
  const current = location.pathname.slice(huntPath().length).replace(/^\/|\/$/g, '');
  if (location.hash && (current === 'join' || current === 'c')) {
    openedCodes[current === 'c' ? 'station' : 'join'].set(fragmentCode(location.hash));
    history.replaceState(history.state, '', location.pathname);
  }
  path.set(current);
}

export function usePath(): string {
  return useSyncExternalStore(path.subscribe, path.get);
}

function href(to: string): string {
  return to ? `${huntPath()}/${to}` : huntPath();
}

export function navigate(to: string, { replace = false } = {}): void {
  if (replace || to === path.get()) history.replaceState(history.state, '', href(to));
  else history.pushState({ from: path.get() }, '', href(to));
  path.set(to);
  scrollTo(0, 0);
}

export function Link({ to, ...rest }: Omit<ComponentProps<'a'>, 'href' | 'role'> & { to: string }) {
  function follow(event: MouseEvent) {
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return; // a new tab or window
    event.preventDefault();
    navigate(to);
  }
  return <a href={href(to)} onClick={follow} {...rest} />;
}

/** Returns to the previous screen, which restores its scroll position, or to the first screen after a deep link. */
export function goBack(): void {
  if ((history.state as { from?: string } | null)?.from === undefined) navigate('');
  else history.back();
}

/** Returns the URLs under which this hunt's links may have been printed. */
export function useLinkBases(): string[] {
  const { hunt } = useGameState();
  return [location.origin + huntPath(), ...(hunt ? [shareUrl(hunt)] : [])];
}
