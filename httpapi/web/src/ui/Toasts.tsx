/** Messages that disappear by themselves. Each page gives them its own content and style. */

import {
  useEffect,
  useLayoutEffect,
  useRef,
  useState,
  useSyncExternalStore,
  type ComponentProps,
  type ReactNode,
} from 'preact/compat';
import { Cell } from '../data/observable';
import { pressedControl } from './presses';

interface Toast {
  id: number;
  content: ReactNode;
  visibleMs: number;
}

const MAX_TOASTS = 3;
const CONTROL = 'a, button, input, select, textarea';
const toasts = new Cell<Toast[]>([]);
let lastId = 0;

/** Shows a toast, and returns a function that removes it early. It stays while it has the pointer or the focus. */
export function showToast(content: ReactNode, visibleMs: number): () => void {
  const id = ++lastId;
  toasts.set([...toasts.get(), { id, content, visibleMs }].slice(-MAX_TOASTS));
  return () => dismiss(id);
}

export function clearToasts(): void {
  toasts.set([]);
}

function dismiss(id: number) {
  toasts.set(toasts.get().filter((toast) => toast.id !== id));
}

/** The live region that holds a page's toasts. It gets `data-top` while its usual place would cover a control in use. */
export function Toasts(props: ComponentProps<'div'>) {
  const shown = useSyncExternalStore(toasts.subscribe, toasts.get);
  const region = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (shown.length === 0) return undefined;
    const place = () => placeBeside(region.current!);
    place();
    // The next frame has the controls that the user's input has brought up.
    let frame = 0;
    const placeSoon = () => (cancelAnimationFrame(frame), (frame = requestAnimationFrame(place)));
    const hidden = new AbortController();
    for (const type of ['click', 'focusin']) addEventListener(type, placeSoon, { signal: hidden.signal });
    return () => (hidden.abort(), cancelAnimationFrame(frame));
  }, [shown]);

  return (
    <div ref={region} aria-live="polite" {...props}>
      {shown.map((toast) => (
        <TimedToast key={toast.id} {...toast} />
      ))}
    </div>
  );
}

/** In use are the focused control, the last pressed control, and the controls that send typed text. */
function placeBeside(region: HTMLElement): void {
  const active = [document.activeElement, pressedControl()].filter((element) => element?.matches(CONTROL));
  if (active.some((control) => region.contains(control!))) return;

  region.removeAttribute('data-top');
  const area = region.getBoundingClientRect();
  function isCovered(control?: Element | null) {
    const { top, bottom, left, right } = control!.getBoundingClientRect();
    return top < area.bottom && bottom > area.top && left < area.right && right > area.left;
  }
  region.toggleAttribute('data-top', [...active, ...document.querySelectorAll('[data-unsent] button')].some(isCovered));
}

function TimedToast({ id, content, visibleMs }: Toast) {
  const [held, setHeld] = useState(false);
  useEffect(() => {
    const timer = held ? undefined : setTimeout(dismiss, visibleMs, id);
    return () => clearTimeout(timer);
  }, [held]);
  const hold = () => setHeld(true);
  const release = () => setHeld(false);
  return (
    <div onMouseEnter={hold} onMouseLeave={release} onFocus={hold} onBlur={release}>
      {content}
    </div>
  );
}
