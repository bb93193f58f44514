/** Hooks for the small values that survive a reload, such as a team's drafts and read markers. */

import { useSyncExternalStore } from 'preact/compat';
import type { Cell } from '../data/observable';
import { forgetStored, stored } from '../data/stored';
import { huntId, useGameState } from './data';

/** Removes the values of this hunt's teams, which include unsent answers and questions. */
export function forgetTeamValues(): void {
  forgetStored(`${huntId}/`);
}

export function useCell<T>(cell: Cell<T>): [T, (value: T) => void] {
  return [useSyncExternalStore(cell.subscribe, cell.get), (value) => cell.set(value)];
}

/** Returns a stored value of the current team. The creation time tells apart teams that reuse an id. */
export function useTeamValue<T>(name: string, initial: T) {
  const { team } = useGameState();
  return useCell(stored(`${huntId}/${team?.id}/${team?.created_at}/${name}`, initial));
}
