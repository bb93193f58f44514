import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, type Locator, type Page } from '@playwright/test';

/**
 * Prints the tab that a control opens to a PDF, and scans its pages. It returns a function that finds the link in the QR
 * code of the sheet or card with a text, by the code that is printed beside it.
 */
export async function print(
  control: Locator,
  parent: string,
  inspect?: (tab: Page) => Promise<void>,
): Promise<(text: string) => string> {
  const [tab] = await Promise.all([control.page().context().waitForEvent('page'), control.click()]);
  const sheets = tab.locator('.station, .card, .poster');
  await sheets.first().waitFor();
  await inspect?.(tab);
  const texts = await sheets.allInnerTexts();

  const dir = mkdtempSync(join(parent, 'print-'));
  await tab.pdf({ path: join(dir, 'print.pdf') });
  await tab.close();
  execFileSync('pdftoppm', ['-gray', '-r', '120', 'print.pdf', 'page'], { cwd: dir });
  const pages = readdirSync(dir).filter((name) => name.startsWith('page'));
  // The exit status of zbarimg is ignored, because the checklist is a page without a code.
  const { stdout: links, error } = spawnSync('zbarimg', ['--quiet', '--raw', ...pages], { cwd: dir, encoding: 'utf8' });
  if (error) throw error;

  const plain = (text: string) => text.replace(/\W/g, '').toUpperCase();
  return (text) => {
    const printed = plain(texts.find((sheet) => sheet.includes(text)) ?? '');
    const found = links
      .split('\n')
      .filter((link) => link.includes('#') && printed.includes(plain(link.split(/#(?:register=)?/)[1]!)));
    expect(found, `QR codes of ${text}`).toHaveLength(1);
    return found[0]!;
  };
}
