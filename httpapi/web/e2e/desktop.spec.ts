/** Cairn as a double click starts it: signed in by a file, with its help, and the page that takes it online. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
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

test('start without flags, read the help, and go online', async ({ cluster, device }) => {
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
    const button = (name: string) => page.getByRole('button', { name, exact: true });

    // The second time the browser is already signed in. The secret must be spent all the same.
    for (let i = 0; i < 2; i++) {
      const before = readFileSync(signInPage, 'utf8');
      await page.goto(pathToFileURL(signInPage).href, { waitUntil: 'commit' });
      await expect(page.getByRole('heading', { level: 1 })).toHaveText('Hunts');
      await expect.poll(() => readFileSync(signInPage, 'utf8')).not.toBe(before);
      expect(page.url()).toBe(`${cluster.url}/admin`);
    }

    await test.step('a tunnel is noticed and confirmed', async () => {
      await page.getByRole('button', { name: /Admin/ }).click();
      await button('Go online').click();
      await expect(page.getByRole('heading', { name: 'Do you need this?' })).toBeVisible();
      await computer.audit('online');

      const headers = { Host: 'laptop.tunnel.example', 'X-Forwarded-Proto': 'https' };
      const [response] = await once(get(cluster.url, { headers }), 'response');
      response.resume();
      await button('Use this address').click();
      await computer.audit('online-confirm');
      await page.getByRole('dialog').getByRole('button', { name: 'Use this address' }).click();
      await expect(page.getByText('Links and printed codes lead to https://laptop.tunnel.example')).toBeVisible();
    });

    await test.step('the text for a rented server has the token of its link', async () => {
      const rent = page.getByRole('region', { name: 'Rent a server' });
      await rent.getByText('Show the steps').click();
      await rent.getByLabel('Download link of Cairn').fill('https://example.org/cairn_1.0.0_darwin_arm64.tar.gz');
      await rent.getByLabel('IPv4 address of the new server').fill('203.0.113.7');
      const token = /^admin_token='(\w+)'$/m.exec(await rent.getByLabel('Text for the server').inputValue())![1];
      await expect(rent.getByRole('link')).toHaveAttribute('href', `https://203.0.113.7/admin#token=${token}`);
      await computer.audit('online-rent');
      await page.setViewportSize({ width: 390, height: 844 });
      await computer.audit('online-phone');
    });

    await test.step('a sign-in link for another device leads to the tunnel', async () => {
      await computer.open('/admin/cluster/tokens');
      await button('New token').click();
      await button('Create').click();
      await expect(page.getByLabel('Sign-in link', { exact: true })).toHaveValue(
        /^https:..laptop.tunnel.example.admin#/,
      );
    });

    await test.step('one press turns address search on', async () => {
      await computer.serveTiles('https://tile.openstreetmap.org');
      await page.evaluate(async () => {
        const key = localStorage.getItem('cairn session key')!;
        const headers = { 'Content-Type': 'application/json', 'Cairn-Session-Key': key };
        const hunt = { id: 'rally', title: 'Rally', map: { tiles: 'https://tile.openstreetmap.org/{z}/{x}/{y}.png' } };
        await fetch('/v1/hunts?session=staff', { method: 'POST', headers, body: JSON.stringify(hunt) });
      });
      await page.setViewportSize({ width: 1280, height: 800 });
      await computer.open('/admin/h/rally/build');
      await expect(page.getByText('(nominatim.openstreetmap.org) then receives')).toBeVisible();
      await computer.audit('address-search');
      await button('Turn on address search').click();
      await expect(page.getByLabel('Or enter an address')).toBeVisible();

      await computer.open('/admin/online');
      await button('Turn off').click();
      await expect(button('Turn off')).toBeHidden();
      await button('Stop using it').click();
      await page.getByRole('dialog').getByRole('button', { name: 'Stop using it' }).click();
      await expect(page.getByText('Links and printed codes lead to http://')).toBeVisible();
      await page.setViewportSize({ width: 390, height: 844 });
    });

    await test.step('the help fits a phone, and has its pictures', async () => {
      await computer.open('/admin/cluster/backups');
      await expect(page.getByRole('link', { name: 'Help for this page' })).toHaveAttribute('href', /backup\.md$/);
      await computer.open('/admin');
      await expect(page.getByRole('link', { name: 'Go online' })).toBeVisible();
      await computer.audit('hunts-phone');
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
