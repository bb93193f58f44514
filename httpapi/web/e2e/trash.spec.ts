import { expect, test } from './fixtures';
import { button, createHunt, join, verdicts } from './player';

test('a queued guess and the sign-in survive the trash', async ({ cluster, device, organizer }) => {
  const clues = [{ id: 'oak', answers: [{ kind: 'code', value: '7KQ4-M9XD' }] }];
  const card = await createHunt(cluster, { id: 'orchard', title: 'Orchard', public: false, clues });
  const phone = await device('phone');
  await join(phone, 'orchard', card);
  await phone.open('/h/orchard/c#7KQ4-M9XD');
  await expect(button(phone.page, 'Send code')).toBeVisible();
  await phone.setOnline(false);
  await button(phone.page, 'Send code').click();

  const desk = await organizer('/');
  const { page } = desk;
  const choose = async (item: string) => {
    await button(page, 'Actions for Orchard').click();
    await page.getByRole('menuitem', { name: item }).click();
  };
  await choose('Delete hunt');
  await desk.audit('trash-dialog');
  await button(page, 'Move to trash').click();
  const trash = page.getByRole('region', { name: 'Trash' });
  await expect(trash).toContainText('Orchard');
  await desk.audit('trash');

  await phone.setOnline(true);
  await phone.open('/h/orchard');
  await expect(phone.page.getByText(/paused/i).first()).toBeVisible();
  await phone.audit('trash-phone');

  await trash.getByRole('button', { name: 'Restore' }).click();
  await expect(trash).toBeHidden();
  await expect.poll(() => verdicts(cluster, 'orchard'), { timeout: 40_000 }).toEqual(['correct']);
  await expect(phone.page.getByText(/paused/i)).toHaveCount(0, { timeout: 40_000 });

  await choose('Duplicate');
  await desk.audit('duplicate');
  await button(page, 'Duplicate').click();
  await expect(page).toHaveURL(/h\/orchard-\w{6}/);
});
