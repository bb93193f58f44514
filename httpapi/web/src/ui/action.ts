/** The one way in which a page runs what a press starts. The console and the player app add their own messages. */

import { useEffect, useRef, useState } from 'preact/compat';
import { ApiError, newKey } from '../data/api';
import { noteAction, noteNewControls } from './presses';
import { trackSaving } from './unsaved';
import { beginWork } from './work';

/** Gets an idempotency key for its request. */
export type Operation = (key: string) => unknown;

export interface ActionOptions {
  /** Returns the message for what an operation has thrown. */
  describe: (cause: unknown) => string;
  /** Is called after every run. */
  onSettled?: () => void;
  /** Shows the error of an operation that has outlasted its component, as when its dialog was closed. */
  onLateError?: (message: string) => void;
  /** Set if the operation saves nothing that leaving would lose, as when it loads another page itself. */
  savesNothing?: boolean;
}

/**
 * Runs an operation as an action: repeating the press does not start it again, and until it ends, leaving the page asks
 * and downloads wait. The console shows its progress. It resolves to whether the operation has succeeded, and never
 * rejects.
 */
export function perform(operation: () => unknown, onError: (cause: unknown) => void, savesNothing = false) {
  async function run() {
    const endWork = beginWork();
    try {
      await operation();
      return true;
    } catch (cause) {
      onError(cause);
      return false;
    } finally {
      endWork();
      noteNewControls();
    }
  }

  noteAction();
  const succeeded = run();
  if (!savesNothing) trackSaving(succeeded);
  return succeeded;
}

/** Reports whether a request may have had its effect, although it has thrown this error. */
function mayHaveSucceeded(error: unknown): boolean {
  return error instanceof ApiError ? error.transient : error instanceof Error && mayHaveSucceeded(error.cause);
}

/**
 * Tracks the actions of a component, one at a time. `run` resolves to whether the operation has succeeded, and to false
 * without starting it while another is running. The idempotency key stays the same while the outcome is unknown, so a
 * retry counts once.
 */
export function useActionState({ describe, onSettled, onLateError, savesNothing }: ActionOptions) {
  const [state, setState] = useState<{ busy: boolean; error?: string }>({ busy: false });
  // Two presses can arrive before the next render, so these are no state.
  const current = useRef<{ running?: boolean; key?: string; unmounted?: boolean }>({}).current;
  useEffect(() => () => void (current.unmounted = true), []);

  async function run(operation: Operation): Promise<boolean> {
    if (current.running) return false;
    const key = current.key ?? newKey();
    current.key = undefined;
    current.running = true;
    setState({ busy: true });

    let error: string | undefined;
    function fail(cause: unknown) {
      if (mayHaveSucceeded(cause)) current.key = key;
      error = describe(cause);
    }
    const succeeded = await perform(() => operation(key), fail, savesNothing);

    current.running = false;
    setState({ busy: false, error });
    if (error && current.unmounted) onLateError?.(error);
    onSettled?.();
    return succeeded;
  }
  return { ...state, run };
}
