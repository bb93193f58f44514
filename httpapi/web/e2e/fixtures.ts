import { test as base, expect, type BrowserContextOptions } from '@playwright/test';
import { Cluster } from './cluster';
import { Device } from './device';

export { expect };

/** Tests share one cluster, and each uses hunts of its own. A test fails if one of its devices had a problem. */
export const test = base.extend<
  { device: (name: string, options?: BrowserContextOptions) => Promise<Device> },
  { cluster: Cluster }
>({
  cluster: [
    async ({}, use) => {
      const cluster = new Cluster();
      try {
        await cluster.start();
        await use(cluster);
      } finally {
        await cluster.stop();
      }
    },
    { scope: 'worker', timeout: 300_000 },
  ],

  device: async ({ cluster }, use, info) => {
    await cluster.heal();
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
});
