/** Counts what the user is waiting for, so that a page can show in one place that it is working. */

import { Cell } from '../data/observable';

/** The number of actions and reads that the user has started, and that have not ended. */
export const pendingWork = new Cell(0);

/** Counts a piece of work until the returned function is called, which must happen once. */
export function beginWork(): () => void {
  pendingWork.set(pendingWork.get() + 1);
  return () => pendingWork.set(pendingWork.get() - 1);
}
