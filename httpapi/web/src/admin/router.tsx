/** Navigation within the console. A path is relative to /admin, such as "" or "h/city/teams?q=owl". */

import { useEffect, useSyncExternalStore, type ComponentProps, type MouseEvent } from 'preact/compat';
import { Cell } from '../data/observable';
import { prefix } from '../data/page';

export interface Route {
  /** The id of the hunt, or "" outside a hunt. */
  hunt: string;
  /** The segment after the hunt's id or after /admin, such as "teams" or "cluster". */
  page: string;
  /** The remaining segments, which the page interprets. */
  rest: string[];
  query: URLSearchParams;
}

const root = `${prefix}/admin`;

export function parseRoute(path: string, search = ''): Route {
  const segments = path.split('/').filter(Boolean);
  const hunt = segments[0] === 'h' ? (segments.splice(0, 2)[1] ?? '') : '';
  const [page = '', ...rest] = segments;
  return { hunt, page, rest, query: new URLSearchParams(search) };
}

const route = new Cell(parseRoute(''));

function readLocation() {
  route.set(parseRoute(location.pathname.slice(root.length), location.search));
}

export function startRouter(): void {
  readLocation();
  addEventListener('popstate', readLocation);
}

export function useRoute(): Route {
  return useSyncExternalStore(route.subscribe, route.get);
}

export function href(to: string): string {
  return to ? `${root}/${to}` : root;
}

/** With replace, the history gets no entry and the page is not scrolled. */
export function navigate(to: string, { replace = false } = {}): void {
  history[replace ? 'replaceState' : 'pushState'](null, '', href(to));
  readLocation();
  if (!replace) scrollTo(0, 0);
}

export function Link({ to, ...rest }: Omit<ComponentProps<'a'>, 'href' | 'role'> & { to: string }) {
  function follow(event: MouseEvent) {
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return; // a new tab or window
    event.preventDefault();
    navigate(to);
  }
  return <a href={href(to)} onClick={follow} {...rest} />;
}

export function Redirect({ to }: { to: string }) {
  useEffect(() => navigate(to, { replace: true }), [to]);
  return null;
}
