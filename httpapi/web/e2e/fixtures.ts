import { writeFileSync } from 'node:fs';
import { test as base, chromium, expect, type BrowserContextOptions } from '@playwright/test';
import { Camera } from './camera';
import { Cluster, type ClusterOptions } from './cluster';
import { Device, launchOptions, PHONE_CONTEXT } from './device';
import { messagesIn } from './language';

export { expect };

/**
 * Opens a phone, unless the options say otherwise. A device is a private window of the worker's Chromium. A private
 * window cannot install an app, so `ownBrowser` starts another Chromium for the device, which is much slower.
 */
type NewDevice = (name: string, options?: BrowserContextOptions & { ownBrowser?: boolean }) => Promise<Device>;

/**
 * Opens a path below /admin on a desktop that is signed in. The default token is a new token of an organizer of all
 * hunts. Requests for the default base map get a blank tile.
 */
type NewOrganizer = (
  path?: string,
  options?: BrowserContextOptions & { name?: string; token?: string },
) => Promise<Device>;

interface Fixtures {
  /** The default is one node. A test that injects a fault asks for more: `test.use({ clusterOptions: { nodes: 3 } })`. */
  clusterOptions: ClusterOptions;
  cluster: Cluster;
  device: NewDevice;
  organizer: NewOrganizer;
}

/** Each test has a new, empty cluster. A test fails if one of its devices had a problem. */
export const test = base.extend<Fixtures, { camera: Camera }>({
  camera: [
    async ({}, use) => {
      const camera = new Camera();
      await use(camera);
      camera.remove();
    },
    { scope: 'worker' },
  ],

  launchOptions: [({ camera }, use) => use(launchOptions(camera)), { scope: 'worker' }],

  clusterOptions: [{}, { option: true }],

  cluster: async ({ clusterOptions }, use, info) => {
    const cluster = new Cluster(clusterOptions);
    try {
      await cluster.start();
      await use(cluster);
      if (info.errors.length > 0) {
        for (const [name, log] of Object.entries(cluster.logs())) writeFileSync(info.outputPath(`${name}.log`), log);
      }
    } finally {
      await cluster.stop();
    }
  },

  device: async ({ browser, camera, cluster }, use, info) => {
    camera.showNothing();
    const devices: Device[] = [];
    await use(async (name, { ownBrowser, ...custom } = {}) => {
      const options = { ...PHONE_CONTEXT, userAgent: name, ...custom };
      const context = ownBrowser
        ? await chromium.launchPersistentContext('', { ...launchOptions(camera), ...options }) // a temporary profile
        : await browser.newContext(options);
      const device = new Device(cluster, camera, name, context);
      devices.push(device);
      await device.start();
      return device;
    });

    for (const { name, page, context, problems } of devices) {
      if (info.errors.length > 0) await page.screenshot({ path: info.outputPath(`${name}.png`) }).catch(() => {});

      // The check comes first, because closing a page aborts its IndexedDB transactions, which may raise an error.
      expect.soft(problems, `problems of ${name}`).toEqual([]);
      await context.close();
    }
  },

  organizer: async ({ cluster, clusterOptions, device }, use) => {
    const all_hunts = clusterOptions.program ? undefined : true; // the last release rejects this field
    await use(async (path = '', { name = 'organizer', token, ...options } = {}) => {
      token ??= (await cluster.api<{ token: string }>('POST', '/tokens', { role: 'organizer', all_hunts })).token;
      const desktop = await device(name, { viewport: { width: 1280, height: 800 }, hasTouch: false, ...options });
      await desktop.serveTiles('https://tile.openstreetmap.org');
      await desktop.open(`/admin${path}#token=${token}`);

      // On a phone, the list of hunts hides the navigation bar.
      const { frame } = messagesIn((await desktop.page.locator('html').getAttribute('lang'))!, 'console');
      await expect(desktop.page.getByLabel(frame.navigation, { exact: true })).toBeAttached();
      return desktop;
    });
  },
});
