import { test as base, expect, type BrowserContextOptions } from '@playwright/test';
import { Cluster } from './cluster';
import { Device } from './device';
import { messagesIn } from './language';

export { expect };

type NewDevice = (name: string, options?: BrowserContextOptions) => Promise<Device>;

/**
 * Opens a path below /admin on a desktop that is signed in. The default token is a new one of an organizer of all hunts.
 * Requests for the default base map get a blank tile.
 */
type NewOrganizer = (
  path?: string,
  options?: BrowserContextOptions & { name?: string; token?: string },
) => Promise<Device>;

const PER_WORKER = { scope: 'worker', timeout: 300_000 } as const;

async function withCluster(
  single: boolean,
  use: (cluster: Cluster) => Promise<void>,
  host?: string,
  https = false,
): Promise<void> {
  const cluster = new Cluster();
  if (host) cluster.publicHost = host;
  cluster.https = https;
  try {
    await cluster.start(single);
    await use(cluster);
  } finally {
    await cluster.stop();
  }
}

/** The tests of a worker share one cluster. A test fails if one of its devices had a problem. */
export const test = base.extend<{ device: NewDevice; organizer: NewOrganizer }, { cluster: Cluster }>({
  cluster: [({}, use) => withCluster(false, use), PER_WORKER],

  device: async ({ cluster }, use, info) => {
    await cluster.heal();
    await cluster.deleteHunts();
    const devices: Device[] = [];
    await use(async (name, options) => {
      const device = new Device(cluster, name);
      await device.start(options);
      devices.push(device);
      return device;
    });
    for (const { name, page, context, problems } of devices) {
      if (info.errors.length > 0) await page.screenshot({ path: info.outputPath(`${name}.png`) }).catch(() => {});
      await context.close();
      cluster.proxy.setConnected(name, true);
      expect.soft(problems, `problems of ${name}`).toEqual([]);
    }
  },

  organizer: async ({ cluster, device }, use) => {
    await use(async (path = '', { name = 'organizer', token, ...options } = {}) => {
      token ??= (await cluster.api<{ token: string }>('POST', '/tokens', { role: 'organizer' })).token;
      const desktop = await device(name, { viewport: { width: 1280, height: 800 }, hasTouch: false, ...options });
      await desktop.serveTiles('https://tile.openstreetmap.org');
      await desktop.open(`/admin${path}#token=${token}`);
      const { frame } = messagesIn((await desktop.page.locator('html').getAttribute('lang'))!, 'console');
      // On a phone, the list of hunts has no navigation bar.
      await expect(desktop.page.getByLabel(frame.navigation, { exact: true })).toBeAttached();
      return desktop;
    });
  },
});

/** Returns a `test` that has a new single node to itself. Its links and QR codes may name another host. */
export const onEmptyServer = (publicHost?: string, { https = false } = {}) =>
  test.extend({ cluster: [({}, use) => withCluster(true, use, publicHost, https), PER_WORKER] });
