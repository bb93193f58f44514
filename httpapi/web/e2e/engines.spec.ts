/** The main paths of all pages, in each of the three engines. */

import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { engines, type Cleanup, type Driver, type Engine, type Size } from './engines';
import { test as base, expect } from './fixtures';
import { Link } from './link';
import { createHunt, verdicts } from './player';

const PHONE = { width: 390, height: 844 };
const DESKTOP = { width: 1280, height: 720 };
const POLL = { timeout: 60_000, intervals: [100] };

const place = { lat: 47.2, lon: 8.5, show: 'exact' };
const clues = [
  { id: 'gate', title: 'The gate', points: 10, prompt: 'Speak and enter.\n\nאמור חבר, והיכנס.', answers: ['friend'] },
  { id: 'pier', title: 'The pier', points: 20, location: place, answers: ['kelp'] },
  { id: 'well', title: 'The well', points: 40, answers: [{ kind: 'code', value: 'WELL-CODE-1234' }] },
];

/** Runs in the page. Returns the elements that extend beyond their card, or beyond the sides of the window. */
function overflowing(): string[] {
  const page = new DOMRect(0, -1e6, document.documentElement.clientWidth, 2e6);
  const outside = (inner: DOMRect, outer: DOMRect) =>
    Math.max(outer.left - inner.left, inner.right - outer.right, outer.top - inner.top, inner.bottom - outer.bottom) >
    1;
  return [...document.querySelectorAll('#root *')]
    .filter((element) => !element.closest('.visually-hidden, .skip-link, .map-canvas, svg *'))
    .filter((element) => {
      const box = element.getBoundingClientRect();
      const card = element.parentElement!.closest('.card, .clue-card, .bar > :not(.tabs), .tabs');
      return box.width > 0 && (outside(box, page) || (card && outside(box, card.getBoundingClientRect())));
    })
    .map((element) => element.outerHTML.slice(0, 120));
}

/** Runs in the page. Keeps the app's next transaction on the outbox open, as a slow disk would, and exclusive. */
function prolongTransaction(): void {
  const original = IDBDatabase.prototype.transaction;
  IDBDatabase.prototype.transaction = function (stores, mode) {
    if (stores !== 'outbox') return original.call(this, stores, mode);
    IDBDatabase.prototype.transaction = original;
    const tx = original.call(this, stores, 'readwrite');
    const read = () => void (tx.objectStore('outbox').get('').onsuccess = read);
    read();
    document.documentElement.dataset.prolonged = 'true';
    return tx;
  };
}

/** What a user does in a browser. Every step waits until it is possible. */
class User {
  constructor(
    readonly driver: Driver,
    readonly link: Link,
    private readonly engine: string,
  ) {}

  /** Opens a path below the public URL. */
  open(path: string): Promise<void> {
    return this.leavePage(() => this.driver.open(this.link.url + path));
  }

  /** Does something that loads a page, and waits until the current one is gone. */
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
    if (directory) writeFileSync(join(directory, `${this.engine}-${screen}.png`), await this.driver.screenshot());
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

const test = base.extend<{ user: (engine: Engine, size: Size) => Promise<User> }>({
  user: async ({ cluster }, use, info) => {
    await cluster.heal();
    const cleanups: Cleanup[] = [];
    await use(async (engine, size) => {
      const absent = !engine.installed();
      if (absent) console.warn(`SKIPPED: THE PAGES ARE NOT TESTED IN ${engine.name}. It needs: ${engine.packages}`);
      info.skip(absent);
      const link = new Link(cluster.url);
      await link.listen();
      cleanups.push(() => link.close());
      const driver = await engine.launch(mkdtempSync(join(cluster.dir, 'profile-')), size, cleanups);
      const save = async () => writeFileSync(info.outputPath('failure.png'), await driver.screenshot());
      cleanups.push(() => info.errors.length > 0 && save().catch(() => {}));
      return new User(driver, link, engine.name);
    });
    for (const cleanup of cleanups.reverse()) await cleanup();
  },
});

for (const [id, engine] of Object.entries(engines)) {
  test(`${engine.name}: a team joins despite a failed script, and plays on offline`, async ({ cluster, user }) => {
    const code = await createHunt(cluster, { id, clues, clock: { limit: '10h' } });
    const phone = await user(engine, PHONE);
    const lost = cluster.proxy.loseResponse(/assets\/common-.*\.js/);
    await phone.open(`/h/${id}/join#${code}`);
    await lost;
    await phone.expect('document.readyState', 'complete');
    await phone.expect('innerWidth', PHONE.width);
    await phone.fits('loading');
    await phone.leavePage(() => phone.click('reload this page'));
    await phone.click('Join team');

    await phone.click('The gate');
    await phone.expect(`[...document.querySelectorAll('.markdown p')].map((p) => getComputedStyle(p).direction)`, [
      'ltr',
      'rtl',
    ]);
    await phone.type('Your answer', 'friend');
    await phone.click('Submit');
    await phone.see('Correct!');
    await phone.fits('solved');

    await phone.expect(`caches.match('${phone.link.url}/h/${id}', { ignoreVary: true }).then(Boolean)`, true);
    phone.link.setConnected(false);
    await phone.click('Map');
    await phone.click('The pier', '//section');
    await phone.type('Your answer', 'kelp');
    await phone.click('Submit');
    await phone.see('Offline, 1 to send');
    await phone.driver.evaluate(`(${prolongTransaction})()`);
    await phone.expect('document.documentElement.dataset.prolonged', 'true');
    await phone.open(`/h/${id}`);
    await phone.see('Offline, 1 to send');
    await phone.driver.evaluate('(document.documentElement.style.fontSize = "200%")');
    await phone.fits('large-clues');
    phone.link.setConnected(true);
    await phone.see(/kelp The pier .* Correct!/);
    expect(await verdicts(cluster, id)).toEqual(['correct', 'correct']);
    await phone.fits('large-sent');

    await phone.click('The pier');
    await phone.see('Your team’s guesses');
    await phone.fits('large-clue');
    await phone.click('Team');
    await phone.see('Add a phone');
    await phone.fits('large-team');
    await phone.click('Ranks');
    await phone.see(/Otters You 2 solved scored in [\d:]+ 30.*The top ten/);
    await phone.fits('large-ranks');

    await phone.open(`/h/${id}/team?lang=ar`);
    await phone.see('إضافة هاتف');
    await phone.fits('arabic-team');
  });

  test(`${engine.name}: an organizer builds and starts a hunt, and the big screen follows`, async ({
    cluster,
    user,
  }) => {
    const hunt = `${id}-trail`;
    const { token } = await cluster.api<{ token: string }>('POST', '/tokens', { role: 'organizer' });
    const desktop = await user(engine, DESKTOP);
    await desktop.open(`/admin/new#token=${token}`);
    await desktop.click('Questions without a map');
    await desktop.type('Title', hunt);
    await desktop.click('Create hunt');
    await desktop.click('Clue');
    await desktop.type('Text', 'lime');
    await desktop.click('Save');
    await desktop.see('Saved');
    await desktop.fits('editor');

    await desktop.click('Teams');
    await desktop.click('Paste a list');
    await desktop.type('One team on each line', 'Foxes');
    await desktop.click('Add 1 team');
    await desktop.expect(`document.querySelector('dialog')`, null);
    await desktop.click('Live');
    await desktop.click('Start now');
    await desktop.click('Start now', '//dialog');
    await desktop.see('Freeze');
    const { teams } = await cluster.api<{ teams: { id: string }[] }>('GET', `/hunts/${hunt}/teams`);
    const team = `/hunts/${hunt}/teams/${teams[0]!.id}`;
    const { clues } = await cluster.api<{ clues: { id: string }[] }>('GET', `${team}/clues`);
    await cluster.api('POST', `${team}/submissions`, { clue: clues[0]!.id, answer: 'lime' });
    await desktop.expect(`!!document.querySelector('[aria-label*=": Solved"]')`, true);
    await desktop.fits('live');

    await desktop.open(`/h/${hunt}/board`);
    await desktop.see(/Foxes.*1 solved/);
    await desktop.expect(`document.querySelector('.screen-graph svg').clientHeight > innerHeight / 4`, true);
    await desktop.fits('board');
  });
}

// LINK_KBITS=50 slows the link, for the times that this prints.
test('a first visit transfers little, and is never blank', async ({ cluster, user }) => {
  const code = await createHunt(cluster, { id: 'first', clues });
  const phone = await user(engines.chromium, PHONE);
  phone.link.kilobitsPerSecond = Number(process.env.LINK_KBITS ?? Infinity);
  const began = Date.now();
  const report = (screen: string) => console.log(`${screen}: ${Date.now() - began} ms, ${phone.link.bytes} bytes`);
  await phone.open(`/h/first/join#${code}`);
  await phone.expect(`performance.getEntriesByName('first-contentful-paint').length`, 1);
  report('first paint');
  await phone.see('Join team');
  report('join');
  expect(phone.link.bytes, '22 s at 50 kbit/s').toBeLessThan(137_500);
  await phone.expect('navigator.serviceWorker.getRegistrations().then((all) => all.length)', 0);
  await phone.click('Join team');
  await phone.see('The gate');
  report('clues');
});
