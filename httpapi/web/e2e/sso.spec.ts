import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Page } from '@playwright/test';
import type { Schemas } from '../src/data/model';
import { Cluster, repository } from './cluster';
import { test as base, expect } from './fixtures';

/** The node is on 127.0.0.1 and its provider on localhost, which are two sites. */
async function withProvider({}, use: (cluster: Cluster) => Promise<void>) {
  const cluster = new Cluster();
  let stopProvider = () => {};
  try {
    await cluster.start(async () => {
      const args = ['run', './httpapi/internal/sso/ssotest/provider', `${cluster.url}/admin/signin`];
      const provider = spawn('go', args, { cwd: repository, stdio: ['pipe', 'pipe', 'inherit'] });
      stopProvider = () => void provider.stdin.end();
      return {
        CAIRN_OIDC_ISSUER: String(await once(provider.stdout, 'data')).trim(),
        CAIRN_OIDC_CLIENT_ID: 'cairn',
        CAIRN_OIDC_CLIENT_SECRET: 'client-secret-for-tests',
        CAIRN_OIDC_ADMINS: 'email=ada@example.org',
        CAIRN_OIDC_ORGANIZERS: 'groups=augusta.ada.lovelace-group',
      };
    });
    await use(cluster);
  } finally {
    stopProvider();
    await cluster.stop();
  }
}

const test = base.extend({ cluster: withProvider });

async function login(page: Page, button: string, user: string) {
  await page.getByRole('button', { name: button }).click();
  await page.getByLabel('Username').fill(user);
  await page.getByLabel('Password').fill('password');
  await page.getByRole('button', { name: 'Login' }).click();
}

test('staff sign in through a provider on another site', async ({ cluster, device }) => {
  await cluster.api('POST', '/hunts', { id: 'spring', clues: [{ id: 'gate', answers: ['sesame'] }] });
  const judge = { name: 'Cy', role: 'judge' };
  const invitation = await cluster.api<Schemas['Invitation']>('POST', '/hunts/spring/colleagues', judge);
  const browser = await device('staff');
  const { page } = browser;

  await browser.open('/admin/h/spring/teams');
  await login(page, 'Sign in with your organization', 'mallory');
  await expect(page.getByText('Your account has no access')).toContainText('address is verified');
  await expect(page).toHaveURL(`${cluster.url}/admin/signin`);

  await login(page, 'Sign in again', 'augusta.ada.lovelace');
  await expect(page).toHaveURL(`${cluster.url}/admin/h/spring/teams`);
  await expect(page.getByRole('button', { name: 'account and settings' })).toContainText('lovelace@example.org');

  await page.goto(invitation.url);
  await login(page, 'Accept with your organization', 'cy');
  await expect(page).toHaveURL(`${cluster.url}/admin/h/spring/inbox`);
});
