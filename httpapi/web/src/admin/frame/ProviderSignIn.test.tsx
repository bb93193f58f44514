import { cleanup } from '@testing-library/preact/pure';
import { beforeEach, expect, test } from 'vitest';
import { browser, example, expectAccessible, problem, screen, server } from '../../testing';
import { ADMIN, JUDGE, openConsole, press } from '../../testing/console';

const PROVIDER = 'https://id.example.org/authorize';

beforeEach(() => {
  server.on('GET /v1/whoami', problem(401, 'unauthenticated'));
  server.on('GET /v1/session/oidc', { issuer: 'https://id.example.org' });
  server.on('POST /v1/session/oidc:start', { url: PROVIDER, state: 'sent' });
});

/** Loads the page to which the provider sends the browser back. */
async function returnFromProvider() {
  expect(browser.loads.splice(0)).toEqual([PROVIDER]);
  cleanup();
  await openConsole('signin?code=granted&state=sent');
}

const inConsole = (path: string) => `${location.origin}/admin${path}`;

test('an account without access is told why, and another account returns to the first page', async () => {
  const errors = [{ path: 'email_verified', detail: 'The claim is missing.' }];
  server.on('POST /v1/session/oidc:finish', problem(403, 'forbidden', { errors }));
  await openConsole('h/old-town/teams');
  await press('Sign in with your organization');
  await returnFromProvider();

  expect(screen.getByRole('alert')).toHaveTextContent(/Your account has no access.*address is verified/);
  expect(location.href).toBe(inConsole('/signin'));
  await expectAccessible();

  await press('Sign in again');
  expect(server.last('POST /v1/session/oidc:start').body).toEqual({ prompt: true });
  server.on('POST /v1/session/oidc:finish', ADMIN);
  server.on('GET /v1/whoami', ADMIN);
  await returnFromProvider();
  expect(browser.loads).toEqual([inConsole('/h/old-town/teams')]);
});

test('a planted response neither replaces the session nor chooses where the browser goes', async () => {
  server.on('GET /v1/whoami', ADMIN);
  await openConsole('signin?code=a&state=b&path=//evil.example');

  await press('Back to the console');

  // The server has no route that finishes a sign-in, so that request would fail the test.
  expect(browser.loads).toEqual([inConsole('')]);
});

test('an invitation is accepted with an account, which then enters its hunt', async () => {
  server.on('POST /v1/invitations:accept', example('POST /v1/invitations:accept', { token: undefined }));
  await openConsole('#invitation=cairn_i_secret');
  await press(/^Accept with your organization/);

  server.on('POST /v1/session/oidc:finish', { ...JUDGE, hunts: ['old-town'] });
  server.on('GET /v1/whoami', JUDGE);
  await returnFromProvider();

  expect(server.bodies('POST /v1/session/oidc:finish')).toEqual([
    { code: 'granted', state: 'sent', invitation: 'cairn_i_secret' },
  ]);
  expect(browser.loads).toEqual([inConsole('/h/old-town')]);
});

test('a judge of two hunts chooses one, and signs in again for it', async () => {
  await openConsole('');
  await press('Sign in with your organization');
  server.on('POST /v1/session/oidc:finish', ({ body }) => ({
    ...JUDGE,
    hunt: body.hunt ?? 'autumn',
    hunts: ['autumn', 'spring'],
  }));
  server.on('GET /v1/whoami', JUDGE);
  await returnFromProvider();

  await press('spring');
  await returnFromProvider();

  expect(server.last('POST /v1/session/oidc:finish').body.hunt).toBe('spring');
  expect(browser.loads).toEqual([inConsole('/h/spring')]);
});
