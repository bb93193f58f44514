/** Changes the page's language. The server chooses it from a cookie, so a change loads the page again. */

import { language } from '.';
import { huntPath, pageLanguages, preferredLanguages, prefix, reloadOnce } from '../data/page';

const YEAR_SECONDS = 365 * 86_400;

/** The pages below each of these paths share a choice, so trying a hunt in Spanish leaves the console as it is. */
export type Scope = 'h' | 'admin';

export const baseOf = (code: string) => code.split('-')[0]!;

/** Returns the name of a language in that language, such as "Español". */
export function ownName(code: string): string {
  const name = new Intl.DisplayNames(code, { type: 'language' }).of(code) ?? code;
  return name.charAt(0).toLocaleUpperCase(code) + name.slice(1);
}

function remember(code: string, scope: Scope): void {
  const attributes = `Path=${prefix}/${scope}; Max-Age=${YEAR_SECONDS}; SameSite=Lax`;
  document.cookie = `cairn-language=${encodeURIComponent(code)}; ${attributes}`;
  // The parameter would override the cookie.
  const url = new URL(location.href);
  url.searchParams.delete('lang');
  history.replaceState(history.state, '', url);
}

/** If the new page takes longer than the service worker waits, the language changes only at the next load. */
export function chooseLanguage(code: string, scope: Scope): void {
  remember(code, scope);
  location.reload();
}

/** Makes the `lang` of a link the phone's choice. The service worker does not pass it to the server. */
export function takeLinkLanguage(): void {
  const code = new URLSearchParams(location.search).get('lang');
  if (!code) return;
  remember(code, 'h');
  if (code !== preferredLanguages[0]) location.reload();
}

/**
 * Loads the page again if it would now be in another language. A page does not know the languages of a private hunt
 * before a team has joined, and an organizer can change them.
 */
export function followHuntLanguages(languages: string[] = []): void {
  const offered = languages.map(baseOf);
  const best = preferredLanguages.map(baseOf).find((code) => offered.includes(code)) ?? offered[0];
  if (best && best !== language && pageLanguages.includes(best)) reloadOnce(`${huntPath()} ${best}`);
}
