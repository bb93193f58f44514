import { LAN_HOST } from './device';
import { expect, test } from './fixtures';
import { button, createHunt, verdicts } from './player';

// Browsers treat loopback as secure even without HTTPS, so this server has another name.
test.use({ clusterOptions: { publicHost: LAN_HOST, https: true } });

test('over HTTPS, a denied position is explained, and an allowed position checks in', async ({ cluster, device }) => {
  const place = { lat: 47.2, lon: 8.5 };
  const clues = [{ id: 'pier', title: 'The pier', location: { show: 'exact' }, answers: [{ kind: 'geo', ...place }] }];
  const code = await createHunt(cluster, { id: 'rally', clues });
  const phone = await device('ants', { permissions: [] });
  const { page } = phone;
  await page.goto(`${cluster.publicUrl}/h/rally/join#${code}`);
  await button(page, 'Join team').click();
  await page.getByRole('link', { name: 'The pier' }).click();

  await button(page, 'I am here').click();
  await expect(page.getByRole('alert')).toContainText('Location is blocked');
  await phone.audit('location-denied');
  expect(await verdicts(cluster, 'rally')).toEqual([]);

  await phone.context.grantPermissions(['geolocation']);
  await phone.moveTo(place.lat, place.lon);
  await button(page, 'I am here').click();
  await expect(page.getByRole('status').filter({ hasText: 'Correct!' })).toBeVisible();
});
