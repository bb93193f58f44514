/** Small values that survive a reload: drafts, read markers and settings. Guesses are stored by the outbox. */

import { useSyncExternalStore } from 'preact/compat';
import { huntId, useGameState } from '../data';
import { Cell } from '../data/observable';

type Area = 'localStorage' | 'sessionStorage';

const cells = new Map<string, unknown>();

/** A Cell that is kept in Web Storage. Where storage is blocked or full, it lasts until the page is closed. */
export function stored<T>(name: string, initial: T, area: Area = 'localStorage'): Cell<T> {
  const key = `cairn.${name}`;
  if (cells.has(key)) return cells.get(key) as Cell<T>;
  const cell = new Cell(initial);
  cells.set(key, cell);
  const load = () => {
    const text = tryStorage(() => window[area].getItem(key));
    if (text) tryStorage(() => cell.set(JSON.parse(text) as T));
  };
  load();
  addEventListener('storage', (event) => event.key === key && load());
  cell.subscribe(() =>
    tryStorage(() =>
      cell.get() === initial ? window[area].removeItem(key) : window[area].setItem(key, JSON.stringify(cell.get())),
    ),
  );
  return cell;
}

/** Removes the values of this hunt's teams, which include unsent answers and questions. */
export function forgetTeamValues(): void {
  for (const key of tryStorage(() => Object.keys(localStorage)) ?? []) {
    if (!key.startsWith(`cairn.${huntId}/`)) continue;
    localStorage.removeItem(key);
    cells.delete(key);
  }
}

function tryStorage<T>(access: () => T): T | undefined {
  try {
    return access();
  } catch {
    return undefined;
  }
}

export function useCell<T>(cell: Cell<T>): [T, (value: T) => void] {
  return [useSyncExternalStore(cell.subscribe, cell.get), (value) => cell.set(value)];
}

/** Returns a stored value of the current team. The creation time tells apart teams that reuse an id. */
export function useTeamValue<T>(name: string, initial: T) {
  const { team } = useGameState();
  return useCell(stored(`${huntId}/${team?.id}/${team?.created_at}/${name}`, initial));
}
