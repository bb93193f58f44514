/** Small values that survive a reload: drafts, read markers and settings. Guesses are stored by the outbox. */

import { Cell } from './observable';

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

/** Removes the values in localStorage whose names begin with a prefix. */
export function forgetStored(prefix: string): void {
  for (const key of tryStorage(() => Object.keys(localStorage)) ?? []) {
    if (!key.startsWith(`cairn.${prefix}`)) continue;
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
