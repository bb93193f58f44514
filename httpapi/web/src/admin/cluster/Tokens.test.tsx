import { beforeEach, expect, test } from 'vitest';
import { at, example, expectAccessible, problem, server, user } from '../../testing';
import { allowClusterPage, field, openConsole, press, shown } from '../../testing/console';

const teacher = { id: 'tk-teacher', role: 'organizer', created_at: at(0) };

beforeEach(() => {
  allowClusterPage();
  server.on('GET /v1/tokens', {
    tokens: [{ ...teacher, dependents: { organizers: 0, judges: 0, displays: 1, webhooks: 0 } }],
  });
});

test.each([
  ['the console’s own address, if the server’s is fixed', true, 'http://localhost:3000'],
  ['the tunnel, if the console is on localhost', false, 'https://laptop.tunnel.example'],
])('the sign-in link of a new token leads to %s', async (_, fixed, origin) => {
  server.on('GET /v1/hunts', { hunts: [] });
  server.on('GET /v1/cluster/site', example('GET /v1/cluster/site', { url: 'https://laptop.tunnel.example', fixed }));
  server.on('POST /v1/tokens', { ...teacher, token: 'cairn_o_new' });
  await openConsole('cluster/tokens');

  await press('New token');
  await press('Create');

  expect(server.bodies('POST /v1/tokens')).toEqual([{ role: 'organizer', ttl: '720h' }]);
  expect(field('Sign-in link')).toHaveValue(`${origin}/admin#token=cairn_o_new`);
});

test('an organizer of every owner’s hunts needs a confirmation', async () => {
  server.on('GET /v1/hunts', { hunts: [] });
  server.on('GET /v1/cluster/site', example('GET /v1/cluster/site', { fixed: true }));
  const errors = [{ path: 'all_hunts', detail: 'is required' }];
  server.on('POST /v1/tokens', ({ body }) =>
    body.all_hunts ? { ...teacher, token: 'cairn_o_new' } : problem(400, 'invalid', { errors }),
  );
  await openConsole('cluster/tokens');
  await press('New token');

  await press('Create');
  expect(shown()).toContain('would read and change the hunts of every owner');
  await user.click(field('Give access to the hunts of every owner'));
  await press('Create');

  expect(field('Sign-in link')).toHaveValue(`${origin}/admin#token=cairn_o_new`);
});

test('a revocation says what ends with the token', async () => {
  server.allow('DELETE /v1/tokens/{id}');
  await openConsole('cluster/tokens');

  await press('Revoke tk-teacher');
  expect(shown()).toContain('1 screen link stops working.');
  await expectAccessible();

  await press('Revoke');
  expect(server.last('DELETE /v1/tokens/{id}').params).toEqual({ id: 'tk-teacher' });
  expect(shown()).toContain('The token was revoked.');
});
