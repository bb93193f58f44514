import { stored } from '../data/stored';

export const themes = ['system', 'light', 'dark'] as const;

/** One choice applies to the console and to the player app. */
export const theme = stored<(typeof themes)[number]>('theme', 'system');

/** Keeps the document in the chosen theme; see tokens.css. */
export function applyTheme(): void {
  const apply = () => void (document.documentElement.dataset.theme = theme.get());
  apply();
  theme.subscribe(apply);
}
