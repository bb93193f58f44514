import { expect, test } from 'vitest';
import { advance, at, example, expectAccessible, HOUR, SECOND, server } from '../../testing';
import { allowClusterPage, openConsole, press, shown } from '../../testing/console';

test.each([
  ['above each page of the hunt', 'h/old-town/inbox'],
  ['on the Cluster page', 'cluster'],
])('a hunt whose time is ahead is repaired %s', async (_, path) => {
  const warnings = [{ code: 'hunt_time_ahead', message: 'Ahead.', hunt: 'old-town' }];
  server.on('GET /v1/cluster', example('GET /v1/cluster', { warnings }));
  allowClusterPage();
  server.on('GET /v1/hunts/{hunt}/time', { now: at(0), log_time: at(3 * HOUR), ahead: true });
  server.on('POST /v1/hunts/{hunt}/time/repair', () => {
    const repaired = { now: at(0), log_time: at(0), ahead: false };
    server.on('GET /v1/hunts/{hunt}/time', repaired);
    return repaired;
  });

  await openConsole(path);
  expect(shown()).toMatch(/Time stands still.*The hunt is 3 hr ahead/);
  await expectAccessible();

  await press('Repair time');
  expect(shown()).toContain('Is the server’s clock right?');
  await expectAccessible();

  await press('Repair time');
  await advance(2 * SECOND);
  expect(server.last('POST /v1/hunts/{hunt}/time/repair').params).toEqual({ hunt: 'old-town' });
  expect(shown()).not.toContain('Time stands still');
});
