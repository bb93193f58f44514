import { stored } from '../data/stored';

export const themes = ['system', 'light', 'dark'] as const;

export const theme = stored<(typeof themes)[number]>('theme', 'system');

/** Keeps the document in the chosen theme; see ui/tokens.css. */
export function applyTheme(): void {
  const apply = () => void (document.documentElement.dataset.theme = theme.get());
  apply();
  theme.subscribe(apply);
}
