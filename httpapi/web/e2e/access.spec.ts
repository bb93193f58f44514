import type { Schemas } from '../src/data/model';
import { expect, test } from './fixtures';

const clues = [{ id: 'gate', points: 10, answers: ['sesame'] }];

test('a link asks before it replaces a session', async ({ cluster, organizer }) => {
  await cluster.api('POST', '/hunts', { id: 'links', title: 'Links', clues });
  const judge = await cluster.api<Schemas['TokenCreated']>('POST', '/hunts/links/judges', { name: 'Ada' });
  const desktop = await organizer('', { token: cluster.adminToken });
  const { page } = desktop;
  const account = page.getByRole('button', { name: 'account and settings' });
  await expect(account).toContainText('Admin');
  // The cookie alone, as another port or a link would have it.
  expect((await page.request.get(`${cluster.url}/v1/hunts/links/export`)).status()).toBe(401);

  await desktop.open(`/h/links/board#token=${judge.token}`);
  await expect(page.getByRole('heading', { name: 'Links' })).toBeVisible();
  await desktop.open(`/admin#token=${judge.token}`);
  await expect(page.getByRole('dialog')).toContainText('signed in as Admin');
  await desktop.audit('console-switch');
  await page.getByRole('button', { name: 'Cancel' }).click();
  await page.reload();
  await expect(account).toContainText('Admin');

  await desktop.open(`/admin#token=${judge.token}`);
  await page.getByRole('button', { name: 'Switch' }).click();
  await expect(page).toHaveURL(`${cluster.url}/admin/h/links/inbox`);
});

test('a screen link shows a private hunt until its creator is revoked', async ({ cluster, device, organizer }) => {
  await cluster.api('POST', '/hunts', { id: 'class', title: 'Class Trip', public: false, clues });
  const teacher = await cluster.api<Schemas['TokenCreated']>('POST', '/tokens', { role: 'organizer' });
  const phone = await device('teacher');
  await phone.open(`/admin/h/class/live#token=${teacher.token}`);
  await phone.page.getByRole('button', { name: 'Share screen' }).click();
  await phone.page.getByLabel('Name of the screen').fill('Hall');
  await phone.page.getByRole('button', { name: 'Make link' }).click();
  const link = await phone.page.getByLabel('Link', { exact: true }).inputValue();
  await phone.audit('console-screens');

  const screen = await device('projector', { viewport: { width: 1280, height: 800 } });
  await screen.page.goto(link);
  await expect(screen.page.getByRole('heading', { name: 'Class Trip' })).toBeVisible();
  expect(screen.page.url()).toBe(`${cluster.url}/h/class/board`);

  const admin = await organizer('/h/class/live', { token: cluster.adminToken });
  await expect(admin.page.getByRole('button', { name: 'Share screen' })).toBeVisible();
  await admin.audit('console-live-actions');
  await admin.open('/admin/cluster/tokens');
  await admin.page.getByRole('button', { name: `Revoke ${teacher.id}` }).click();
  await expect(admin.page.getByRole('dialog')).toContainText('1 screen link stops working.');
  await admin.audit('console-revoke');
  await admin.page.getByRole('button', { name: 'Revoke', exact: true }).click();
  await expect(admin.page.getByText('The token was revoked.')).toBeVisible();
  await screen.page.reload();
  await expect(screen.page.getByText('This hunt is private')).toBeVisible();
});
