import { beforeEach, expect, test } from 'vitest';
import { at, example, expectAccessible, problem, screen, server, textOf, user } from '../../testing';
import { ADMIN, allowHuntsPage, field, JUDGE, openConsole, press, shown } from '../../testing/console';
import { prepareEditor, store, stored, type } from '../../testing/editor';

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

test('an invited creator makes a hunt, which the editor opens under the id that the server has given it', async () => {
  const { quota, use } = example('GET /v1/owners/{owner}');
  const creator = { role: 'creator', token_id: 'tk-ada', owner: 'ow-ada', quota, use } as const;
  server.on('GET /v1/whoami', problem(401, 'unauthenticated'));
  server.on('POST /v1/invitations:accept', ({ body }) => ({
    id: 'tk-ada',
    role: 'creator',
    title: '',
    name: 'Ada',
    created_at: at(0),
    token: body.dry_run ? undefined : 'cairn_c_ada',
  }));
  server.on('POST /v1/session', () => {
    server.on('GET /v1/whoami', creator);
    return creator;
  });

  // The id of a creator's hunt gets a suffix.
  const id = 'fractions-k7m2x9qa';
  server.on('POST /v1/hunts', ({ text }) => store({ ...JSON.parse(text), id }, 201));
  server.on('GET /v1/hunts', { hunts: [] });
  allowHuntsPage();
  prepareEditor();

  await openConsole('#invitation=cairn_i_tk-ada.secret');
  expect(shown()).toContain('You are invited to make your own hunts here.');
  await press('Accept invitation');
  expect(field('Your personal link')).toHaveValue(`${location.origin}/admin#token=cairn_c_ada`);
  await press('Continue');

  await user.click(screen.getByRole('link', { name: 'Create your first hunt' }));
  await press(/^More/);
  await type('Name of the hunt', 'Fractions');
  await type('Clue 1', 'What is half of 8?');
  await type('Answer 1', '4');
  await press('Make my hunt');

  expect(stored()).toMatchObject({ title: 'Fractions', clues: [{ answers: ['4'] }] });
  expect(server.last('POST /v1/hunts').query.teams).toBe('Foxes,Owls');
  expect(location.pathname).toBe(`/admin/h/${id}/build`);
  expect(textOf(document.querySelector('.console-hunt')!)).toContain('Fractions');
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
