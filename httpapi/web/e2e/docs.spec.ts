import { expect, test } from './fixtures';

test('the API reference sends a request with a token', async ({ cluster, device }) => {
  const { token } = await cluster.api<{ token: string }>('POST', '/tokens', { role: 'organizer' });
  const desktop = await device('developer', { viewport: { width: 1280, height: 900 }, hasTouch: false });
  const { page } = desktop;
  await desktop.open('/docs');

  // The browser's search needs all operations in the page.
  await expect.poll(() => page.locator('.opblock').count()).toBeGreaterThan(150);
  await page.locator('.operation-filter-input').fill('submissions');
  await expect(page.locator('.opblock').first()).toContainText('submissions');

  await page.getByText('All error codes').click();
  await expect(page.getByRole('cell', { name: 'outcome_unknown' })).toBeVisible();

  await page.getByRole('button', { name: 'Authorize', exact: true }).click();
  await page.locator('#auth-bearer-value').fill(token);
  await page.getByRole('button', { name: 'Apply credentials' }).first().click();
  await page.getByRole('button', { name: 'Close', exact: true }).first().click();

  // The example of the request is valid.
  await page.locator('.operation-filter-input').fill('hunts');
  const operation = page.locator('#operations-Hunts-createHunt');
  await operation.getByText('/v1/hunts').first().click();
  await expect(operation.locator('textarea')).toHaveValue(/old-town/);
  await operation.getByRole('button', { name: 'Execute' }).click();
  await expect(operation.locator('.live-responses-table tbody .response-col_status')).toHaveText('201');
});
