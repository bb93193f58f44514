import { Cell } from '../../data/observable';

export type Theme = 'system' | 'light' | 'dark';

/** The player app's key, so that one choice applies to both. */
const KEY = 'cairn.theme';

export const theme = new Cell<Theme>('system');

/** Keeps the document in the chosen theme; see ui/tokens.css. */
export function applyTheme(): void {
  theme.subscribe(() => void (document.documentElement.dataset.theme = theme.get()));
  try {
    theme.set(JSON.parse(localStorage.getItem(KEY) ?? '"system"') as Theme);
    theme.subscribe(() => localStorage.setItem(KEY, JSON.stringify(theme.get())));
  } catch {
    // Without storage, the choice lasts until the page is closed.
  }
}
