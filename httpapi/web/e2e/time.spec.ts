import type { Schemas } from '../src/data/model';
import { expect, test } from './fixtures';

// The nodes' clocks cannot be set here, so the responses that report the condition are replaced.
test('a hunt whose time is ahead is repaired where the console warns', async ({ cluster, organizer }) => {
  await cluster.api('POST', '/hunts', { id: 'ahead', title: 'Park Run', clues: [{ id: 'gate', answers: ['sesame'] }] });
  const { token } = await cluster.api<Schemas['TokenCreated']>('POST', '/tokens', { role: 'admin' });
  const places = [
    { name: 'live', path: '/h/ahead/live', viewport: { width: 1280, height: 800 } },
    { name: 'phone', path: '/h/ahead/teams', viewport: { width: 390, height: 844 } },
    { name: 'cluster', path: '/cluster', viewport: { width: 1280, height: 800 } },
  ];
  for (const { name, path, viewport } of places) {
    const device = await organizer(path, { name, token, viewport });
    const { page } = device;
    await expect(page.locator('.console-page')).toBeVisible();
    let ahead = true;
    page.on('response', (response) => {
      if (response.url().includes('/time/repair') && response.ok()) ahead = false;
    });
    await page.route(/\/hunts\/ahead\/time(\?|$)/, (route) => {
      const json = { now: new Date(), log_time: new Date(Date.now() + 3 * 3600_000), ahead };
      return ahead ? route.fulfill({ json }) : route.continue();
    });
    const status = await cluster.api<object>('GET', '/cluster');
    const warnings = [{ code: 'hunt_time_ahead', message: 'Ahead.', hunt: 'ahead' }];
    await page.route(/\/v1\/cluster(\?|$)/, (route) => route.fulfill({ json: { ...status, warnings } }));
    await page.reload();

    await expect(page.getByText('Time stands still')).toBeVisible();
    await device.audit(`console-time-${name}`);
    await page.getByRole('button', { name: 'Repair time' }).click();
    await device.audit(`console-time-${name}-dialog`);
    await page.getByRole('dialog').getByRole('button', { name: 'Repair time' }).click();
    await expect(page.getByText('Time stands still')).toBeHidden();
  }
});
