/** How the console runs what the user starts; see ui/action.ts. */

import { Cell } from '../../data/observable';
import { useActionState, type ActionOptions } from '../../ui/action';
import { errorMessage, Incomplete } from './errors';
import { refresh } from './query';

/** The latest error of an action whose dialog or page is gone. It is shown as a toast. */
export const lateError = new Cell<{ message: string } | undefined>(undefined);

/** Tracks the actions of a component. After each, all queries are read again, since even a failed one may be saved. */
export function useAction(options?: Pick<ActionOptions, 'savesNothing'>) {
  return useActionState({
    describe: errorMessage,
    onSettled: refresh,
    onLateError: (message) => lateError.set({ message }),
    ...options,
  });
}

/**
 * Runs the requests of an action that changes several things which the server stores apart, such as a hunt's state and
 * its notices. Each step must be safe to repeat. If a step fails after another has succeeded, the error says so.
 */
export async function inSteps(...steps: ((() => unknown) | false)[]): Promise<void> {
  for (const [done, step] of steps.filter((step) => !!step).entries()) {
    try {
      await step();
    } catch (cause) {
      throw done > 0 ? Incomplete.after(cause) : cause;
    }
  }
}
