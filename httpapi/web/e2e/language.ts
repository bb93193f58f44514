import { expect, type Page } from '@playwright/test';
import { readFileSync } from 'node:fs';
import { compile, flatten, parseMessage, placeholders, read, type Catalog } from '../build/messages.ts';
import type { Catalogs } from '../src/i18n/catalogs';
import { bind } from '../src/i18n/message';

/** Returns the messages of a language, for selectors. */
export function messagesIn<Name extends Catalog = 'player'>(language: string, catalog = 'player' as Name) {
  return bind(compile(read(catalog, 'en'), read(catalog, language)), language, language === 'ar') as Catalogs[Name];
}

/** Returns the words of a text in lower case, with a space around each word. */
const words = (text: string) =>
  ` ${
    text
      .toLowerCase()
      .match(/\p{L}+/gu)
      ?.join(' ') ?? ''
  } `;

/** Returns the runs of words between the arguments of a catalog's messages. */
function phrases(catalog: Catalog, language: string): string[] {
  return [...flatten(read(catalog, language)).values()]
    .map(parseMessage)
    .flatMap((parts) => [...parts, ...placeholders(parts).flatMap((part) => Object.values(part[2] ?? {}).flat())])
    .filter((part) => typeof part === 'string')
    .map(words);
}

/** Returns the runs of at least three words in the English formats of the server's messages. */
function serverPhrases(): string[] {
  const file = new URL('../../internal/translate/catalog/de.json', import.meta.url);
  return Object.keys(JSON.parse(readFileSync(file, 'utf8')) as object)
    .flatMap((format) => format.split(/%[^a-z]*[a-z]/i))
    .map(words)
    .filter((phrase) => phrase.trim().split(' ').length >= 3);
}

/** Runs in the page. Returns its lines of text, and what only screen readers and tooltips show. */
function shownTexts(): string[] {
  const labels = ['aria-label', 'title', 'placeholder', 'alt'].flatMap((name) =>
    [...document.querySelectorAll(`[${name}]`)].map((element) => element.getAttribute(name)!),
  );
  return [document.title, ...document.body.innerText.split(/[\n\t]/), ...labels];
}

/**
 * Fails if a page, which may be a page to print, shows words of an English message that its own language's messages do
 * not have. A single word counts only on a line of its own, because it may be part of a name.
 */
export async function expectNoEnglish(page: Page, catalog: Catalog = 'player'): Promise<void> {
  const html = page.locator('html');
  await expect(html).not.toHaveAttribute('lang', 'en');
  const own = phrases(catalog, (await html.getAttribute('lang'))!).join('');
  const all = [...phrases(catalog, 'en'), ...(catalog === 'console' ? serverPhrases() : [])];
  const english = all.filter((phrase) => phrase.trim().length > 2 && !own.includes(phrase));
  const isEnglish = (line: string) =>
    english.some((phrase) => (phrase.trim().includes(' ') ? line.includes(phrase) : line === phrase));
  const found = (await page.evaluate(shownTexts)).filter((text) => isEnglish(words(text)));
  expect(found, `English at ${page.url()}`).toEqual([]);
}
