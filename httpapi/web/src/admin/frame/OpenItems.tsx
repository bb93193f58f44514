import { useEffect, useRef, useState } from 'preact/compat';
import { isVisible } from '../../data/browser';
import { frame as text } from '../../i18n/console';
import { chime, prepareChime } from '../../player/device/chime';
import { api, body, NEVER, useQuery, type Hunt } from '../data';
import { countUnjudged, listItems } from '../inbox/items';
import { titleCount } from '../ui/layout';

/** How often a tab in the background asks, in milliseconds. Browsers may stretch that to a minute. */
const HIDDEN_POLL_MS = 15_000;

/** Counts the items that wait for staff. Photos that are shared at once are open, but do not wait. */
async function countWaiting(hunt: Hunt): Promise<{ open: number }> {
  if (!hunt.privacy?.at_once) {
    return body(api.GET('/v1/hunts/{hunt}/inbox', { params: { path: { hunt: hunt.id }, query: { page_size: 1 } } }));
  }

  const [unjudged, questions] = await Promise.all([countUnjudged(hunt), listItems(hunt.id, 'open', 'question', 1)]);
  return { open: unjudged + questions.open };
}

/** Returns the number of items that wait. Other queries rest while the tab is hidden, but this one goes on. */
function useOpenItems(hunt: Hunt): number | undefined {
  const atOnce = !!hunt.privacy?.at_once;
  const key = `${hunt.id} ${atOnce}`;
  const read = () => countWaiting(hunt);
  const spacing = atOnce ? 5000 : 1000; // that count reads the items themselves
  const { data } = useQuery(key, read, { on: ['inbox'], spacing, interval: NEVER });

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
  }, [key]);
  return open;
}

/** The inbox's badge. It also puts the number into the tab's title, and plays a sound when that rises. */
export function OpenItems({ hunt }: { hunt: Hunt }) {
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
