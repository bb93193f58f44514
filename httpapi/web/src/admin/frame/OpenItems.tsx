import { useEffect, useRef, useState } from 'preact/compat';
import { isVisible } from '../../data/browser';
import { frame as text } from '../../i18n/console';
import { chime, prepareChime } from '../../player/device/chime';
import { api, body, NEVER, useQuery } from '../data';
import { titleCount } from '../ui/layout';

/** How often a tab in the background asks, in milliseconds. Browsers may stretch that to a minute. */
const HIDDEN_POLL_MS = 15_000;

/** Returns the number of open items of the inbox. Other queries rest while the tab is hidden, but this one goes on. */
function useOpenItems(hunt: string): number | undefined {
  const params = { path: { hunt }, query: { page_size: 1 } };
  const read = () => body(api.GET('/v1/hunts/{hunt}/inbox', { params }));
  const { data } = useQuery(hunt, read, { on: ['inbox'], spacing: 1000, interval: NEVER });

  const [open, setOpen] = useState<number>();
  useEffect(() => setOpen(data?.open), [data]);
  useEffect(() => {
    let mounted = true;
    const poll = () => read().then(({ open }) => mounted && setOpen(open));
    const timer = setInterval(() => isVisible() || poll().catch(() => {}), HIDDEN_POLL_MS); // the next one may succeed
    return () => {
      mounted = false;
      clearInterval(timer);
    };
  }, [hunt]);
  return open;
}

/** The inbox's badge. It also puts the number into the tab's title, and plays a sound when that rises. */
export function OpenItems({ hunt }: { hunt: string }) {
  const open = useOpenItems(hunt);
  useEffect(() => {
    addEventListener('click', prepareChime);
    return () => removeEventListener('click', prepareChime);
  }, []);

  const before = useRef(open);
  useEffect(() => {
    if (open !== undefined && before.current !== undefined && open > before.current) chime('arrival');
    before.current = open;
    titleCount.set(open ?? 0);
    return () => titleCount.set(0);
  }, [open]);

  if (!open) return null;
  return (
    <span className="console-badge">
      <span aria-hidden="true">{open > 99 ? '99+' : open}</span>
      <span className="visually-hidden">{text.openItems({ n: open })}</span>
    </span>
  );
}
