/** Messages that disappear by themselves. Each page gives them its own content and style. */

import { useEffect, useState, useSyncExternalStore, type ComponentProps, type ReactNode } from 'preact/compat';
import { Cell } from '../data/observable';

interface Toast {
  id: number;
  content: ReactNode;
  visibleMs: number;
}

const MAX_TOASTS = 3;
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

/** The live region that holds a page's toasts. */
export function Toasts(props: ComponentProps<'div'>) {
  return (
    <div aria-live="polite" {...props}>
      {useSyncExternalStore(toasts.subscribe, toasts.get).map((toast) => (
        <TimedToast key={toast.id} {...toast} />
      ))}
    </div>
  );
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
