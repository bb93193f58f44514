/** How the console runs what the user starts; see ui/action.ts. */

import { Cell } from '../../data/observable';
import { useActionState, type ActionOptions } from '../../ui/action';
import { errorMessage } from './errors';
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
