import { beforeEach, expect, test } from 'vitest';
import { at, expectAccessible, problem, server } from '../../testing';
import { ADMIN, allowHuntsPage, field, JUDGE, openConsole, press, shown } from '../../testing/console';

/** An invitation names the token that it becomes. */
const SECRET = `cairn_i_${JUDGE.token_id}.secret`;

beforeEach(() => server.on('GET /v1/session/oidc', {}));

test('opening an invitation does not spend it, and accepting it signs a judge in', async () => {
  const invited = {
    id: 'tk-judge',
    role: 'judge',
    name: 'Ada',
    hunt: 'old-town',
    title: 'The Trail',
    created_at: at(0),
  };
  server.on('GET /v1/whoami', problem(401, 'unauthenticated'));
  server.on('POST /v1/invitations:accept', ({ body }) => ({
    ...invited,
    token: body.dry_run ? undefined : 'cairn_r_ada',
  }));
  server.on('POST /v1/session', () => {
    server.on('GET /v1/whoami', JUDGE);
    return JUDGE;
  });

  await openConsole(`#invitation=${SECRET}`);
  expect(shown()).toContain('You are invited to be a judge of “The Trail”.');
  expect(server.bodies('POST /v1/invitations:accept')).toMatchObject([{ invitation: SECRET, dry_run: true }]);
  expect(location.hash, 'a reload finds it again').toBe(`#invitation=${SECRET}`);
  await expectAccessible();

  await press('Accept invitation');
  expect(server.bodies('POST /v1/session')).toEqual([{ token: 'cairn_r_ada' }]);
  expect(field('Your personal link')).toHaveValue(`${location.origin}/admin/h/old-town#token=cairn_r_ada`);

  await press('Continue');
  expect(location.href).toBe(`${location.origin}/admin/h/old-town/inbox`);
});

test('the judge who accepted an invitation can return by its link', async () => {
  await openConsole(`#invitation=${SECRET}`, { staff: JUDGE });

  expect(location.href).toBe(`${location.origin}/admin/h/old-town/inbox`);
});

test('a spent invitation leaves another user signed in', async () => {
  server.on('POST /v1/invitations:accept', problem(404, 'not_found'));
  allowHuntsPage();
  await openConsole(`#invitation=${SECRET}`, { staff: ADMIN });
  expect(shown()).toContain('This invitation no longer works');

  await press('Continue');

  expect(shown()).toContain('The Old Town Trail');
});
