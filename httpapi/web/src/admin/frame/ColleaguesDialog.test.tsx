import { expect, test } from 'vitest';
import { example, expectAccessible, fill, server, user } from '../../testing';
import { field, openConsole, ORGANIZER, press } from '../../testing/console';

test('an organizer invites a judge by a link', async () => {
  const url = 'https://hunt.example/admin#invitation=cairn_i_ada';
  server.on('GET /v1/hunts/{hunt}/colleagues', { colleagues: [] });
  server.on('POST /v1/hunts/{hunt}/colleagues', example('POST /v1/hunts/{hunt}/colleagues', { url }));
  await openConsole('h/old-town/inbox', { staff: ORGANIZER });

  await press('Invite a colleague');
  await user.click(field('Judge'));
  await fill(field('Name'), 'Ada');
  await press('Create link');

  expect(server.bodies('POST /v1/hunts/{hunt}/colleagues')).toEqual([{ name: 'Ada', role: 'judge' }]);
  expect(field('Link')).toHaveValue(url);
  await expectAccessible();
});
