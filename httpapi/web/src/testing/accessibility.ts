import { setTimeout as realTimeout } from 'node:timers';
import { expect } from 'vitest';

/** These rules need colors and layout, which jsdom lacks. The browser tests check them. */
const NEED_LAYOUT = ['color-contrast', 'link-in-text-block', 'scrollable-region-focusable'];

/**
 * Fails on a serious or critical finding of axe-core about names, roles, labels or structure. It checks the dialog that
 * is on top, or else the whole page.
 */
export async function expectAccessible(): Promise<void> {
  const { default: axe } = await import('axe-core');
  const context = [...document.querySelectorAll('dialog[open]')].at(-1) ?? document.body;
  const rules = Object.fromEntries(NEED_LAYOUT.map((id) => [id, { enabled: false }]));

  // axe-core yields between its rules with setTimeout. The page's clock stands still meanwhile.
  const fakeTimeout = globalThis.setTimeout;
  globalThis.setTimeout = realTimeout;
  const { violations } = await axe
    .run(context, { rules, reporter: 'no-passes', iframes: false, preload: false })
    .finally(() => (globalThis.setTimeout = fakeTimeout));

  const findings = violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html}`));
  expect(findings).toEqual([]);
}
