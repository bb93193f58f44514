import type { Schemas } from '../src/data/model';
import { expect, test } from './fixtures';

test('the console warns of low storage, and an admin raises the budget', async ({ cluster, organizer }) => {
  await cluster.api('POST', '/hunts', { id: 'crowded', clues: [{ id: 'gate', answers: ['sesame'] }] });
  await cluster.api('POST', '/hunts/crowded/teams', { id: 'red', name: 'Red' });
  const meta = { note: 'x'.repeat(4000) };
  for (let i = 0; i < 110; i++) await cluster.api('PATCH', '/hunts/crowded/teams/red', { meta });
  await cluster.api('PUT', '/hunts/crowded/budget', { bytes: 1 << 20 });
  const newToken = async (body: object) => (await cluster.api<Schemas['TokenCreated']>('POST', '/tokens', body)).token;

  const token = await newToken({ role: 'organizer', hunt: 'crowded' });
  const phone = await organizer('/h/crowded/teams', { name: 'phone', token, viewport: { width: 390, height: 844 } });
  await expect(phone.page.locator('.console-storage')).toContainText(/% full.*Ask an admin/);
  await phone.audit('console-storage-phone');

  const desktop = await organizer('/h/crowded/results', { token: await newToken({ role: 'admin' }) });
  await desktop.page.getByText('Other systems and storage').click();
  await expect(desktop.page.getByText('of 1 MiB used')).toBeVisible();
  await desktop.audit('console-storage');
  await desktop.page.locator('.console-storage').getByRole('button').click();
  await desktop.page.getByLabel('Storage budget in MiB').fill('256');
  await desktop.page.getByRole('button', { name: 'Save' }).click();
  await expect(desktop.page.getByText('of 256 MiB used')).toBeVisible();
  await expect(desktop.page.locator('.console-storage')).toBeHidden();
});
