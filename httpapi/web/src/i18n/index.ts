/**
 * The message catalog. Every string that a page shows comes from `t`. To add a language, copy
 * en.ts, declare it as a Catalog so that the compiler reports missing messages, and list it below.
 */
import { en } from './en';
import { formats } from './format';

export type Catalog = typeof en;

const catalogs: Catalog[] = [en];

/**
 * Selects the first preferred language that has a catalog. The locale keeps the user's region,
 * so that en-GB shows 24-hour times.
 */
export function negotiate(preferred: readonly string[]): { catalog: Catalog; locale: string } {
  for (const locale of preferred) {
    const catalog = catalogs.find((c) => c.language === locale.split('-')[0]);
    if (catalog && isValid(locale)) return { catalog, locale };
  }
  return { catalog: en, locale: en.language };
}

// Some Linux browsers report POSIX locales such as "en-US@posix", which Intl rejects.
function isValid(locale: string): boolean {
  try {
    return Intl.getCanonicalLocales(locale).length > 0;
  } catch {
    return false;
  }
}

const selected = negotiate(globalThis.navigator?.languages ?? []);

export const t = selected.catalog;
export const format = formats(selected.locale);

/** Declares the catalog's language and writing direction on the document. */
export function applyLanguage(): void {
  document.documentElement.lang = t.language;
  document.documentElement.dir = t.direction;
}
