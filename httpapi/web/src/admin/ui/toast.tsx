import { CircleAlert, CircleCheck, X } from 'lucide-preact';
import type { ReactNode } from 'preact/compat';
import { t } from '../../i18n';
import { frame as text } from '../../i18n/console';
import { perform, type Operation } from '../../ui/action';
import { Button, IconButton } from '../../ui/Button';
import { showToast } from '../../ui/Toasts';
import { errorMessage, newKey, refresh } from '../data';
import { lateError } from '../data/action';

interface Options {
  tone?: 'good' | 'bad';
  /** Follows the message, on its own line. */
  detail?: ReactNode;
  /** Set if `undo` shows its own toast. */
  undoReports?: boolean;
  /** Adds a button that reverts the action. It gets an idempotency key. */
  undo?: Operation;
}

/** Reports the outcome of an action for a few seconds. */
export function toast(message: string, { tone = 'good', detail, undo, undoReports }: Options = {}): void {
  async function revert() {
    dismiss();
    if ((await attempt(undo!)) && !undoReports) toast(text.undone);
  }
  const dismiss = showToast(
    <div className={`snackbar tone-${tone}`}>
      {tone === 'bad' ? <CircleAlert /> : <CircleCheck />}
      <span className="grow">{message}</span>
      {undo && <Button onClick={revert}>{text.undo}</Button>}
      <IconButton variant="quiet" icon={X} label={t.common.close} onClick={() => dismiss()} />
      {detail}
    </div>,
    undo || detail || tone === 'bad' ? 12_000 : 5000,
  );
}

/** Shows what an operation has thrown, unless the user has canceled it. */
export function toastError(cause: unknown): void {
  const message = errorMessage(cause);
  if (message) toast(message, { tone: 'bad' });
}

/** Runs an action whose control goes away, such as an item of a menu. Its error becomes a toast. */
export async function attempt(operation: Operation): Promise<boolean> {
  const succeeded = await perform(() => operation(newKey()), toastError);
  refresh();
  return succeeded;
}

lateError.subscribe(() => toast(lateError.get()!.message, { tone: 'bad' }));
