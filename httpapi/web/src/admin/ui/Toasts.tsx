import { CircleAlert, CircleCheck, X } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { useObservable } from '../../data/live';
import { Cell } from '../../data/observable';
import { t } from '../../i18n';
import { text } from '../../i18n/admin/frame';
import { Button, IconButton } from '../../ui/Button';
import { errorMessage, newKey, refresh } from '../data';

interface Options {
  tone?: 'good' | 'bad';
  /** Adds a button that reverts the action. It gets an idempotency key. */
  undo?: (key: string) => unknown;
}

type Toast = Options & { id: string; message: string };

const MAX_TOASTS = 3;
const toasts = new Cell<Toast[]>([]);

/** Reports the outcome of an action for a few seconds. */
export function toast(message: string, options: Options = {}): void {
  toasts.set([...toasts.get(), { id: newKey(), message, ...options }].slice(-MAX_TOASTS));
}

/** Runs an action that has no place for its error, which becomes a toast. It resolves to whether it succeeded. */
export async function attempt(operation: (key: string) => unknown): Promise<boolean> {
  try {
    await operation(newKey());
    return true;
  } catch (cause) {
    toast(errorMessage(cause), { tone: 'bad' });
    return false;
  } finally {
    refresh();
  }
}

export function Toasts() {
  return (
    <div className="snackbars" role="status">
      {useObservable(toasts).map((item) => (
        <Snackbar key={item.id} {...item} />
      ))}
    </div>
  );
}

function Snackbar({ id, message, tone = 'good', undo }: Toast) {
  const [held, setHeld] = useState(false);
  const dismiss = () => toasts.set(toasts.get().filter((other) => other.id !== id));
  useEffect(() => {
    const timer = held ? undefined : setTimeout(dismiss, undo || tone === 'bad' ? 12_000 : 5000);
    return () => clearTimeout(timer);
  }, [held]);
  async function revert() {
    dismiss();
    if (await attempt(undo!)) toast(text.undone);
  }
  const [hold, release] = [() => setHeld(true), () => setHeld(false)];
  return (
    <div className={`snackbar tone-${tone}`} onMouseEnter={hold} onMouseLeave={release} onFocus={hold} onBlur={release}>
      {tone === 'bad' ? <CircleAlert /> : <CircleCheck />}
      <span className="grow">{message}</span>
      {undo && <Button onClick={revert}>{text.undo}</Button>}
      <IconButton variant="quiet" icon={X} label={t.common.close} onClick={dismiss} />
    </div>
  );
}
