import { expect, type Page } from '@playwright/test';
import { englishLines } from '../build/english.ts';
import { compile, read, type Namespace } from '../build/messages.ts';
import type { Namespaces } from '../src/i18n/namespaces';
import { bind } from '../src/i18n/message';

/** Returns the messages of a language, for selectors. */
export function messagesIn<Name extends Namespace = 'player'>(language: string, namespace = 'player' as Name) {
  return bind(
    compile(read(namespace, 'en'), read(namespace, language)),
    language,
    language === 'ar',
  ) as Namespaces[Name];
}

/** Runs in the page. Returns its lines of text, and what only screen readers and tooltips show. */
function shownTexts(): string[] {
  const labels = ['aria-label', 'title', 'placeholder', 'alt'].flatMap((name) =>
    [...document.querySelectorAll(`[${name}]`)].map((element) => element.getAttribute(name)!),
  );
  return [document.title, ...document.body.innerText.split(/[\n\t]/), ...labels];
}

/** Fails if a page, which may be a page to print, shows English. */
export async function expectNoEnglish(page: Page, namespace: Namespace = 'player'): Promise<void> {
  const html = page.locator('html');
  await expect(html).not.toHaveAttribute('lang', 'en');
  const language = (await html.getAttribute('lang'))!;
  expect(englishLines(await page.evaluate(shownTexts), language, namespace), `English at ${page.url()}`).toEqual([]);
}
