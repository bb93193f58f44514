import { beforeEach, expect, test } from 'vitest';
import { browser, example, expectAccessible, fill, screen, server } from '../../testing';
import { allowClusterPage, field, openConsole, press, shown } from '../../testing/console';

const ARCHIVE = 'all of the data';
const backup = { ...example('GET /v1/cluster/backups').backups[0]!, size: ARCHIVE.length };

function send(archive: string) {
  server.on('POST /v1/cluster/backups', () => new Response(archive, { headers: { 'Cairn-Backup-Id': backup.id } }));
}

beforeEach(async () => {
  allowClusterPage();
  server.on('GET /v1/cluster/backups', { backups: [backup], failures: 0 });
  await openConsole('cluster/backups');
  await press('Download a backup');
});

test('a complete backup is saved, and the page says how to restore it', async () => {
  send(ARCHIVE);

  await press('Download');

  const name = `cairn-${backup.id}.backup`;
  expect(browser.downloads).toMatchObject([{ name }]);
  expect(await browser.downloads[0]!.blob.text()).toBe(ARCHIVE);
  expect(shown()).toContain(`cairn backup restore ${name}`);
  expect(screen.getByRole('link', { name: 'Help for this page' })).toHaveAttribute('href', '/docs/operate/backup.md');
  await expectAccessible();
});

test('a backup is not saved if a proxy drops its last byte, and ends the response normally', async () => {
  send(ARCHIVE.slice(0, -1));

  await press('Download');

  expect(screen.getByRole('alert')).toHaveTextContent('nothing was saved');
  expect(browser.downloads).toEqual([]);
});

test('a private key is not sent', async () => {
  send(ARCHIVE);

  await fill(field(/^Encryption key/), 'AGE-SECRET-KEY-1PRIVATE');
  await press('Download');

  expect(screen.getByRole('alert')).toHaveTextContent('Enter a public key');
  expect(server.requests('POST /v1/cluster/backups')).toEqual([]);
});
