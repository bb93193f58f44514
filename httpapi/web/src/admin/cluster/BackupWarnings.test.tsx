import { expect, test } from 'vitest';
import { example, expectAccessible, server } from '../../testing';
import { allowClusterPage, openConsole, press, shown } from '../../testing/console';

test('a warning about the destination stays until an admin decides for this server', async () => {
  allowClusterPage();
  const warnings = [{ code: 'backup_ahead', message: 'The details.' }];
  server.on('GET /v1/cluster', { ...example('GET /v1/cluster'), warnings });
  server.on('POST /v1/cluster/backups/accept', { warnings: ['backup_ahead'], other_branches: [] });
  await openConsole('cluster');
  expect(shown()).toContain('The backups are newer');
  await expectAccessible();

  await press('Go on with this server’s data…');
  await press('Keep this data');

  expect(shown()).not.toContain('The backups are newer');
});
