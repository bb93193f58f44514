import type { Schemas } from '../src/data/model';
import { expect, test } from './fixtures';

test('the audit log pages, filters, and shows an organizer only its hunt', async ({ cluster, organizer }) => {
  const clues = [{ id: 'gate', points: 10, answers: ['sesame'] }];
  for (const id of ['unaudited', 'audited']) await cluster.api('POST', '/hunts', { id, clues });
  await Promise.all(
    Array.from({ length: 50 }, (_, i) => cluster.api('POST', '/hunts/audited/teams', { id: `t${i}`, name: `T ${i}` })),
  );
  await cluster.api('POST', '/hunts/audited/teams/t1/adjustments', { kind: 'points', value: 5, reason: 'Kind' });
  const newToken = async (body: object) => (await cluster.api<Schemas['TokenCreated']>('POST', '/tokens', body)).token;

  const desktop = await organizer('', { token: await newToken({ role: 'admin' }) });
  const rows = desktop.page.locator('tbody tr');
  await desktop.page.getByRole('button', { name: 'account and settings' }).click();
  await desktop.page.getByRole('button', { name: 'Audit log' }).click();
  await expect(rows).toHaveCount(50);
  await desktop.audit('console-audit');
  await desktop.page.getByLabel('Hunt', { exact: true }).selectOption('audited');
  await expect(rows.first()).toContainText(/team\.adjust.*team\/t1.*points \+5.*Admin/);
  await desktop.page.getByRole('button', { name: 'Older records' }).click();
  await expect(rows).toContainText(['team.create', 'hunt.create']);
  await expect(rows).toHaveCount(2);

  const token = await newToken({ role: 'organizer', hunt: 'audited' });
  const phone = await organizer('/audit', { name: 'phone', token, viewport: { width: 390, height: 844 } });
  await expect(phone.page.locator('tbody tr')).toHaveCount(50);
  await phone.audit('console-audit-phone');
  await phone.page.getByLabel('Subject').selectOption('Hunts');
  await expect(phone.page.locator('tbody tr')).toHaveText([/hunt\.create\s*audited/]);
});
