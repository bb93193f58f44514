import type { Device } from './device';
import { expect, test } from './fixtures';
import { button } from './player';

test('two teachers have their own hunts, and one is suspended', async ({ cluster, device, organizer }) => {
  const { token } = await cluster.api<{ token: string }>('POST', '/tokens', { role: 'admin' });
  const admin = await organizer('/owners', { token, name: 'admin' });
  const { page } = admin;
  const inDialog = (name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true });

  async function teacher(name: string, title: string): Promise<Device> {
    await button(page, 'Invite an organizer').click();
    await page.getByRole('textbox', { name: 'Name' }).fill(name);
    await inDialog('Create link').click();
    const link = await page.getByRole('textbox', { name: 'Link' }).inputValue();
    await admin.audit('owner-link');
    await inDialog('Done').click();

    const own = await device(name, { viewport: { width: 1280, height: 800 }, hasTouch: false });
    await own.serveTiles('https://tile.openstreetmap.org');
    await own.open(`/admin${new URL(link).hash}`);
    await button(own.page, 'Accept invitation').click();
    await button(own.page, 'Continue').click();
    await own.page.locator('a[href$="/new"]').click();
    await own.page.getByLabel('Name of the hunt').fill(title);
    await own.page.locator('.editor-scratch button[type=submit]').click();
    await expect(own.page).toHaveURL(/\/build/);
    await expect(own.page.locator('.console-hunt')).toContainText(title);
    await own.page.getByRole('link', { name: 'Hunts', exact: true }).click();
    return own;
  }
  const ada = await teacher('Ada', 'Fractions');
  const ben = await teacher('Ben', 'Volcanoes');
  const titles = ({ page }: Device) => page.locator('.hunt-cards h2');
  await ada.page.reload();
  await expect(titles(ada)).toHaveText(['Fractions']);
  await expect(titles(ben)).toHaveText(['Volcanoes']);
  await expect(ada.page.locator('.hunt-cards .mono')).toHaveText(/^fractions-\w{8}$/);
  await admin.audit('owners');

  // The list asks only for near erasures, because the full dates would load every idle hunt.
  const retention = ada.page.waitForRequest(/\/retention\?/);
  await ada.page.reload();
  expect((await retention).url()).toContain('until=');

  // A copy is its owner's, and counts toward the quota even in the trash.
  await page.getByRole('link', { name: 'Ada' }).click();
  await button(page, 'Change limits').click();
  await page.getByRole('spinbutton', { name: 'Hunts', exact: true }).fill('2');
  await page.getByRole('spinbutton', { name: 'Requests per second' }).fill('900');
  await admin.audit('owner-limits');
  await inDialog('Save').click();
  await expect(page.getByText('1 of 2', { exact: true })).toBeVisible();
  await expect(page.getByText('900', { exact: true })).toBeVisible();
  await button(ada.page, 'Actions for Fractions').click();
  await ada.page.getByRole('menuitem', { name: 'Duplicate' }).click();
  await button(ada.page, 'Duplicate').click();
  await expect(ada.page).toHaveURL(/\/build/);
  await ada.page.getByRole('link', { name: 'Hunts', exact: true }).click();
  await button(ada.page, 'Actions for Fractions (copy)').click();
  await ada.page.getByRole('menuitem', { name: 'Delete hunt' }).click();
  await button(ada.page, 'Move to trash').click();
  await expect(ada.page.getByRole('region', { name: 'Trash' })).toContainText('Fractions (copy)');
  await expect(ada.page.getByText('You have 2 of 2 hunts')).toBeVisible();
  await ada.audit('owner-hunts');
  await ada.page.getByRole('link', { name: 'New hunt' }).click();
  await expect(ada.page.getByLabel('Name of the hunt')).toBeVisible();
  await expect(ada.page.getByText('You have 2 of 2 hunts')).toBeVisible();
  await ben.page.reload();
  await expect(titles(ben)).toHaveText(['Volcanoes']);
  await expect(ben.page.getByRole('region', { name: 'Trash' })).toBeHidden();

  // The admin sees what is in the trash, and whose a hunt is. A transfer needs a choice.
  await page.getByRole('link', { name: 'Hunts', exact: true }).click();
  await page.locator('.hunt-cards').getByRole('link', { name: 'Ada' }).click();
  await expect(page.getByRole('table', { name: 'Hunts' }).getByRole('link')).toHaveText(['Fractions']);
  await expect(page.getByRole('table', { name: 'Trash' })).toContainText(/fractions-\w{8}/);
  await button(page, 'Transfer Fractions').click();
  await expect(page.getByLabel('New organizer')).toContainText('Ben');
  await expect(page.getByLabel('New organizer')).toHaveValue('');
  await inDialog('Cancel').click();

  await button(page, 'Suspend').click();
  await inDialog('Suspend').click();
  await expect(button(page, 'Lift suspension')).toBeVisible();
  await admin.audit('owner');
  await ada.page.reload();
  await expect(ada.page.locator('.console-sign-in')).toBeVisible();
  await ben.page.reload();
  await expect(titles(ben)).toHaveText(['Volcanoes']);

  await page.setViewportSize({ width: 375, height: 700 });
  await admin.audit('owner-phone');
  await button(page, 'Delete organizer').click();
  await page.getByLabel('Type Ada to confirm').fill('Ada');
  await inDialog('Delete organizer').click();
  await expect(page.getByRole('table').getByRole('link')).toHaveText(['Ben']);
});
