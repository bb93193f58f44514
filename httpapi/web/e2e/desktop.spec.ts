/** Cairn as a double click starts it: signed in by a file, and with its help. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { binary, Cluster } from './cluster';
import { expect, test as base } from './fixtures';

// The test starts the program itself. It uses the cluster only for its directory and its URL.
const test = base.extend({
  cluster: async ({}, use) => {
    const cluster = new Cluster();
    await use(cluster);
    await cluster.stop();
  },
});

test('start without flags, sign in by a file, and read the help', async ({ cluster, device }) => {
  const signInPage = join(cluster.dir, 'cairn-sign-in.html');
  const folder = join(cluster.dir, '.local/share/cairn');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'address.json'), '{"port": 26470}');
  const program = spawn(binary, ['serve'], { env: { HOME: cluster.dir }, stdio: 'ignore' });

  try {
    await expect.poll(() => existsSync(signInPage)).toBe(true);
    cluster.url = /http:\/\/localhost:\d+/.exec(readFileSync(signInPage, 'utf8'))![0];
    const computer = await device('computer', { viewport: { width: 1280, height: 800 }, hasTouch: false });
    const { page } = computer;

    // The second time the browser is already signed in. The secret must be spent all the same.
    for (let i = 0; i < 2; i++) {
      const before = readFileSync(signInPage, 'utf8');
      await page.goto(pathToFileURL(signInPage).href, { waitUntil: 'commit' });
      await expect(page.getByRole('heading', { level: 1 })).toHaveText('Hunts');
      await expect.poll(() => readFileSync(signInPage, 'utf8')).not.toBe(before);
      expect(page.url()).toBe(`${cluster.url}/admin`);
    }

    await test.step('the help fits a phone, and has its pictures', async () => {
      await page.setViewportSize({ width: 390, height: 844 });
      const help = await page.getByRole('link', { name: 'Help for this page' }).getAttribute('href');
      await computer.open(help!);
      await expect(page.getByRole('heading', { level: 1 })).toHaveText('Running a hunt');
      await computer.audit('help-phone');
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);

      await page.setViewportSize({ width: 1280, height: 800 });
      await page.getByRole('link', { name: 'Your first hunt' }).first().click();
      await expect(page.getByRole('img').first()).not.toHaveJSProperty('naturalWidth', 0);
      await computer.audit('help');
    });
  } finally {
    if (program.kill('SIGKILL')) await once(program, 'exit');
  }
});
