import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { delimiter, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import AxeBuilder from '@axe-core/playwright';
import { expect, test, type BrowserContext, type BrowserContextOptions, type Page } from '@playwright/test';
import type { Camera } from './camera';
import type { Cluster } from './cluster';

/** A host name for the proxy that is not a secure context, like a laptop's address on a LAN. */
export const LAN_HOST = 'lan.test';

export const PHONE_CONTEXT: BrowserContextOptions = {
  viewport: { width: 390, height: 844 },
  hasTouch: true,
  locale: 'en-US',
  reducedMotion: 'reduce',
  permissions: ['camera', 'geolocation'],
};

/** The minified form of the version of axe-core that AxeBuilder depends on. */
const AXE_SOURCE = readFileSync(
  createRequire(import.meta.resolve('@axe-core/playwright')).resolve('axe-core/axe.min.js'),
  'utf8',
);

/**
 * The address bar's popups are hidden pages that take half of the CPU time of a launch, and a spare renderer is a
 * process that most tests never use. Chromium reads only the last --disable-features, so the second group repeats
 * the features that Playwright disables.
 */
const DISABLED_FEATURES = [
  'WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,SpareRendererForSitePerProcess',

  'AimEnabled,AvoidCorsURLLoaderRestartOnRedirect,AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose',
  'HttpsFirstBalancedModeAutoEnable,HttpsUpgrades,LensOverlay,MediaRouter,NetworkTimeServiceQuerying,OptimizationHints',
  'PaintHolding,PreconnectToSearch,SuppressFullscreenFromUnfocusedView,ThirdPartyStoragePartitioning',
].join();

/** Turns off what costs CPU time and no page needs. The software rasterizer is for WebGL. */
export const LEAN_CHROMIUM = [
  '--disable-gpu',
  '--disable-software-rasterizer',
  `--disable-features=${DISABLED_FEATURES}`,
];

export function findChromium(): string {
  const directories = (process.env.PATH ?? '').split(delimiter);
  const candidates = ['chromium', 'chromium-browser'].flatMap((name) => directories.map((dir) => join(dir, name)));
  const found = process.env.CHROMIUM ?? candidates.find(existsSync);
  if (!found) throw new Error('Chromium is not installed: run "make deps", or set CHROMIUM to its path');
  return found;
}

export function launchOptions(camera: Camera) {
  const network = [`--host-resolver-rules=MAP ${LAN_HOST} 127.0.0.1`, '--ignore-certificate-errors'];
  return { executablePath: findChromium(), args: [...camera.flags, ...network, ...LEAN_CHROMIUM] };
}

/** Returns the messages of the checks that an element has failed. */
const reasons = ({ any, all, none }: Record<'any' | 'all' | 'none', { message: string }[]>) =>
  [...any, ...all, ...none].map(({ message }) => message).join('; ');

/** A phone or a computer: a browser context with its own storage, position and connection to the proxy. */
export class Device {
  /** Uncaught errors, violations of the Content-Security-Policy, and requests to third parties. */
  readonly problems: string[] = [];
  page!: Page;
  private tileOrigin?: string;

  /** The name is the context's User-Agent, by which the proxy identifies the device. */
  constructor(
    private readonly cluster: Cluster,
    private readonly camera: Camera,
    readonly name: string,
    readonly context: BrowserContext,
  ) {}

  /** Begins to record problems, and opens a blank page. */
  async start(): Promise<void> {
    this.context.setDefaultTimeout(45_000);
    this.context.on('weberror', (error) => this.problems.push(error.error().stack || error.error().message));
    this.context.on('request', (request) => {
      const { protocol, port, origin } = new URL(request.url());
      if (origin === this.tileOrigin || origin === this.cluster.env.CAIRN_OIDC_ISSUER) return;
      const isOwn = [this.cluster.url, this.cluster.publicUrl].some((url) => url && new URL(url).port === port);
      if (protocol.startsWith('http') && !isOwn) this.problems.push(request.url());
    });
    await this.context.exposeFunction('reportViolation', (what: string) => this.problems.push(what));
    // A test presses a control as soon as it appears, which the pages would take for half of a double press. After
    // typing they do not.
    await this.context.addInitScript(`for (const type of ['pointerdown', 'keydown'])
      addEventListener(type, () => dispatchEvent(new Event('beforeinput')), true)`);
    await this.context.addInitScript(
      `addEventListener('securitypolicyviolation', (e) => reportViolation(e.violatedDirective + ' ' + e.blockedURI))`,
    );

    this.page = this.context.pages()[0] ?? (await this.context.newPage());
  }

  /** Opens a path below the public URL. */
  async open(path: string): Promise<void> {
    await this.page.goto(this.cluster.url + path);
  }

  /** Exempts a tile server from the check for requests to third parties. */
  allowTiles(origin: string): void {
    this.tileOrigin = origin;
  }

  /** Responds to the requests for a tile server with a blank tile. */
  async serveTiles(origin: string): Promise<void> {
    this.allowTiles(origin);
    const body = '<svg xmlns="http://www.w3.org/2000/svg"><rect width="256" height="256" fill="#dde5d4"/></svg>';
    await this.context.route(`${origin}/**`, (route) => route.fulfill({ contentType: 'image/svg+xml', body }));
  }

  async setOnline(online: boolean): Promise<void> {
    this.cluster.proxy.setConnected(this.name, online);
    await this.context.setOffline(!online);
  }

  /** Returns the URLs that the service worker has stored. */
  cachedUrls(): Promise<string[]> {
    return this.page.evaluate(async () => {
      const stored = (await caches.keys()).map(async (name) => (await caches.open(name)).keys());
      return (await Promise.all(stored)).flat().map(({ url }) => url);
    });
  }

  moveTo(latitude: number, longitude: number, accuracy = 8): Promise<void> {
    return this.context.setGeolocation({ latitude, longitude, accuracy });
  }

  /** Points the camera at an element of a printed HTML file, from the next time that the camera is opened. */
  async pointCameraAt(file: string, selector: string): Promise<void> {
    const sheet = await this.context.newPage();
    await sheet.goto(pathToFileURL(file).href);
    const png = await sheet.locator(selector).screenshot();
    await sheet.goto('about:blank');
    await this.camera.show(png, sheet);
    await sheet.close();
  }

  /** Checks the screen with axe-core in both themes. With SCREENSHOTS set to a directory, it saves pictures there. */
  async audit(screen: string): Promise<void> {
    await test.step(`audit ${screen}`, async () => {
      const { page } = this;

      // Loading axe-core is slow, and AxeBuilder would do it twice for each pass. It is left to do so only for frames.
      if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(AXE_SOURCE);
      const forFrames = page.frames().length > 1 ? AXE_SOURCE : ';';

      // Describing the elements that pass would take longer than checking them. The themes differ only in their colors.
      const builder = (axeSource: string, rules = {}) =>
        new AxeBuilder({ page, axeSource }).options({ reporter: 'no-passes', rules });
      const passes = [
        ['dark', builder(forFrames, { 'label-content-name-mismatch': { enabled: true } })],
        ['light', builder(';').withRules(['color-contrast', 'link-in-text-block'])],
      ] as const;
      for (const [colorScheme, axe] of passes) {
        await page.emulateMedia({ colorScheme });
        const { violations } = await axe.setLegacyMode().analyze();
        const serious = violations
          .filter(({ impact }) => impact === 'serious' || impact === 'critical')
          .flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html}: ${reasons(node)}`));
        expect.soft(serious, `${screen}, ${colorScheme}`).toEqual([]);
        const directory = process.env.SCREENSHOTS;
        if (directory) await page.screenshot({ path: join(directory, `${screen}-${colorScheme}.png`) });
      }
    });
  }
}
