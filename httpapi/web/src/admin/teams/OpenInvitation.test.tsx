import { expect, test } from 'vitest';
import { expectAccessible, screen, server, within } from '../../testing';
import { oldTown, openConsole } from '../../testing/console';

test('a hunt that anyone may join is shared by a link with its registration code', async () => {
  const hunt = oldTown({ registration: 'code', url: 'http://lan.test/h/old-town' }, { registration_code: 'pub 7' });
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [] });

  await openConsole('h/old-town/teams', { hunt });

  const invitation = within(screen.getByRole('region', { name: 'Invite players' }));
  expect(invitation.getByText(/^http/)).toHaveTextContent(/^http:\/\/lan.test\/h\/old-town#register=pub%207$/);
  await expectAccessible();
});
