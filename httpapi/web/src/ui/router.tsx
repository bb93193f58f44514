/** Navigation within a page. A path is relative to the page's root, such as "" or "h/city/teams?q=owl". */

import { useEffect, useSyncExternalStore, type ComponentProps, type MouseEvent } from 'preact/compat';
import { Cell } from '../data/observable';
import { mayDiscardText } from './unsaved';

let root = '';
const current = new Cell({ path: '', search: '' });

const pathInBar = () => location.pathname.slice(root.length).replace(/^\/|\/$/g, '');

function readLocation() {
  current.set({ path: pathInBar(), search: location.search });
}

/** Back and Forward cannot be canceled, so the address is put back if the user wants to keep what was typed. */
function followHistory() {
  const { path, search } = current.get();
  if (pathInBar() === path || mayDiscardText()) readLocation();
  else history.pushState({ from: pathInBar() }, '', href(path + search));
}

/** Follows the address bar below the page's root, such as "/admin". */
export function startRouter(pageRoot: string): void {
  root = pageRoot;
  readLocation();
  addEventListener('popstate', followHistory);
}

export function useLocation() {
  return useSyncExternalStore(current.subscribe, current.get);
}

export function usePath(): string {
  return useLocation().path;
}

export function href(to: string): string {
  return to ? `${root}/${to}` : root;
}

/** The history gets no entry with replace, or for the current address. */
export function navigate(to: string, options: { replace?: boolean; scroll?: boolean } = {}): void {
  const { replace = false, scroll = !replace } = options;
  const { path, search } = current.get();
  if (replace || to === path + search) history.replaceState(history.state, '', href(to));
  else history.pushState({ from: path }, '', href(to));
  readLocation();
  if (scroll) scrollTo(0, 0);
}

/** Returns to the previous screen, which restores its scroll position, or to the first screen after a deep link. */
export function goBack(): void {
  if ((history.state as { from?: string } | null)?.from === undefined) navigate('');
  else history.back();
}

export function Link({ to, ...rest }: Omit<ComponentProps<'a'>, 'href' | 'role'> & { to: string }) {
  function follow(event: MouseEvent) {
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return; // a new tab or window
    event.preventDefault();
    if (mayDiscardText()) navigate(to);
  }
  // oxlint-disable-next-line jsx-a11y/anchor-has-content -- the children are in rest
  return <a href={href(to)} onClick={follow} {...rest} />;
}

export function Redirect({ to }: { to: string }) {
  useEffect(() => navigate(to, { replace: true }), [to]);
  return null;
}
