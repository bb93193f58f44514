/** The fixture of the tests that run in each of the three browser engines. Such a test has the tag @engines. */

import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { engines, type Cleanup, type Driver, type Engine, type Size } from './engines';
import { test as base, expect } from './fixtures';
import { Link } from './link';

export const PHONE = { width: 390, height: 844 };
export const DESKTOP = { width: 1280, height: 720 };
const POLL = { timeout: 60_000, intervals: [100] };

/** Runs in the page. Returns the elements that extend beyond their card, or beyond the sides of the window. */
function overflowing(): string[] {
  const page = new DOMRect(0, -1e6, document.documentElement.clientWidth, 2e6);
  const outside = (inner: DOMRect, outer: DOMRect) =>
    Math.max(outer.left - inner.left, inner.right - outer.right, outer.top - inner.top, inner.bottom - outer.bottom) >
    1;
  return [...document.querySelectorAll('#root *')]
    .filter((element) => !element.closest('.visually-hidden, .skip-link, .map-canvas, svg *'))
    .filter((element) => !element.closest('.excerpt[data-cut="true"] .markdown')) // it is clipped
    .filter((element) => {
      const box = element.getBoundingClientRect();
      const card = element.parentElement!.closest('.card, .clue-card, .bar > :not(.tabs), .tabs');
      return box.width > 0 && (outside(box, page) || (card && outside(box, card.getBoundingClientRect())));
    })
    .map((element) => element.outerHTML.slice(0, 120));
}

/** What a user does in a browser. Every step waits until it is possible. */
export class User {
  driver!: Driver;
  private readonly cleanups: Cleanup[] = [];

  constructor(
    readonly link: Link,
    private readonly engine: Engine,
    private readonly profile: string,
    private readonly size: Size,
  ) {}

  async start(): Promise<void> {
    this.driver = await this.engine.launch(this.profile, this.size, this.cleanups);
  }

  /** Ends all of the browser's processes. */
  async stop(): Promise<void> {
    for (const cleanup of this.cleanups.splice(0).reverse()) await cleanup();
  }

  /** Quits the browser, and starts it again with the same profile and a blank page. */
  async restart(): Promise<void> {
    await this.driver.quit();
    await this.stop();
    await this.start();
  }

  /** Opens a path below the public URL. */
  open(path: string): Promise<void> {
    return this.leavePage(() => this.driver.open(this.link.url + path));
  }

  /** Does something that loads a page, and waits until the current page is gone. */
  async leavePage(action: () => Promise<unknown>): Promise<void> {
    await this.driver.evaluate('(document.documentElement.dataset.old = "true")');
    await action();
    await this.expect('"old" in document.documentElement.dataset', false);
  }

  async expect(expression: string, value: unknown): Promise<void> {
    await expect(async () =>
      expect(await this.driver.evaluate(expression), expression.slice(0, 100)).toEqual(value),
    ).toPass(POLL);
  }

  see(text: string | RegExp): Promise<void> {
    return this.expect(`document.body.innerText.replace(/\\s+/g, ' ')`, expect.stringMatching(text));
  }

  /** Clicks the link or button that has, or has an element with, exactly this text. */
  async click(text: string, within = ''): Promise<void> {
    const named = `descendant-or-self::*[normalize-space()="${text}"]`;
    const xpath = `${within}//*[self::a or self::button][not(@disabled)][${named}]`;
    await this.act(xpath, () => this.driver.click(xpath));
  }

  async type(label: string, text: string): Promise<void> {
    const xpath = `//*[@id=//label[normalize-space()="${label}"]/@for]`;
    await this.act(xpath, () => this.driver.type(xpath, text));
  }

  /** Checks the layout. With SCREENSHOTS set to a directory, it saves a picture there. */
  async fits(screen: string): Promise<void> {
    await this.driver.evaluate(`new Promise((painted) => {
      for (const each of document.getAnimations()) if (each.effect.getTiming().iterations === 1) each.finish();
      requestAnimationFrame(() => requestAnimationFrame(painted));
    })`);
    await this.expect(`(${overflowing})()`, []);
    const directory = process.env.SCREENSHOTS;
    if (directory) writeFileSync(join(directory, `${this.engine.name}-${screen}.png`), await this.driver.screenshot());
  }

  /** Acts on an element once it has stopped moving, in the middle of the window, where no bar covers it. */
  private async act(xpath: string, action: () => Promise<unknown>): Promise<void> {
    const position = `((element) => {
      element.scrollIntoView({ block: 'center' });
      return new Promise((resolve) => setTimeout(() => resolve(JSON.stringify(element.getBoundingClientRect())), 50));
    })(document.evaluate(${JSON.stringify(xpath)}, document, null, 9, null).singleNodeValue)`;
    await expect(async () => {
      expect(await this.driver.evaluate(position)).toBe(await this.driver.evaluate(position));
      await action();
    }, xpath).toPass(POLL);
  }
}

export interface EngineOption {
  engine: keyof typeof engines;
}

export const test = base.extend<EngineOption & { user: (size: Size) => Promise<User> }>({
  engine: ['chromium', { option: true }],

  user: async ({ cluster, engine: name }, use, info) => {
    const engine = engines[name];
    const users: User[] = [];
    await use(async (size) => {
      const absent = !engine.installed();
      if (absent) console.warn(`SKIPPED: THE PAGES ARE NOT TESTED IN ${engine.name}. It needs: ${engine.packages}`);
      info.skip(absent);

      const link = new Link(cluster.url);
      await link.listen();
      const user = new User(link, engine, mkdtempSync(join(cluster.dir, 'profile-')), size);
      users.push(user);
      await user.start();
      return user;
    });

    for (const [i, user] of users.entries()) {
      const save = async () => writeFileSync(info.outputPath(`failure-${i + 1}.png`), await user.driver.screenshot());
      if (info.errors.length > 0) await save().catch(() => {});
      await user.stop();
      user.link.close();
    }
  },
});
