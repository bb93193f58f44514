import { useMemo } from 'preact/compat';
import { useLocation } from '../ui/router';

/** An address within the console. */
export interface Route {
  /** The id of the hunt, or "" outside a hunt. */
  hunt: string;
  /** The segment after the hunt's id or after /admin, such as "teams" or "cluster". */
  page: string;
  /** The remaining segments, which the page interprets. */
  rest: string[];
  query: URLSearchParams;
}

function parseRoute(path: string, search: string): Route {
  const segments = path.split('/').filter(Boolean);
  const hunt = segments[0] === 'h' ? (segments.splice(0, 2)[1] ?? '') : '';
  const [page = '', ...rest] = segments;
  return { hunt, page, rest, query: new URLSearchParams(search) };
}

export function useRoute(): Route {
  const current = useLocation();
  return useMemo(() => parseRoute(current.path, current.search), [current]);
}
