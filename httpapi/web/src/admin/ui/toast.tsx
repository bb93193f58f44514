import { CircleAlert, CircleCheck, X } from 'lucide-preact';
import type { ReactNode } from 'preact/compat';
import { t } from '../../i18n';
import { frame as text } from '../../i18n/console';
import { Button, IconButton } from '../../ui/Button';
import { showToast } from '../../ui/Toasts';
import { errorMessage, newKey, refresh } from '../data';

interface Options {
  tone?: 'good' | 'bad';
  /** Follows the message, on its own line. */
  detail?: ReactNode;
  /** Set if `undo` shows its own toast. */
  undoReports?: boolean;
  /** Adds a button that reverts the action. It gets an idempotency key. */
  undo?: (key: string) => unknown;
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

/** Runs an action that has no place for its error, which becomes a toast. It resolves to whether it succeeded. */
export async function attempt(operation: (key: string) => unknown): Promise<boolean> {
  try {
    await operation(newKey());
    return true;
  } catch (cause) {
    const message = errorMessage(cause);
    if (message) toast(message, { tone: 'bad' });
    return false;
  } finally {
    refresh();
  }
}
