import { beforeEach, expect, test } from 'vitest';
import { expectAccessible, fill, screen, server, user } from '../../testing';
import { allowResultsPage, field, openConsole, ORGANIZER, press, shown } from '../../testing/console';

const MIB = 1 << 20;

beforeEach(() =>
  server.on('GET /v1/hunts/{hunt}/budget', { bytes: MIB, used_bytes: 0.6 * MIB, percent: 60, low: true }),
);

test('an organizer is warned of low storage, and sent to an admin', async () => {
  await openConsole('h/old-town/inbox', { staff: ORGANIZER });

  expect(shown()).toMatch(/storage is 60% full.* Ask an admin/);
  expect(screen.queryByRole('button', { name: 'Change the budget' })).toBeNull();
  await expectAccessible();
});

test('an admin raises the budget, and the warning goes', async () => {
  server.on('PUT /v1/hunts/{hunt}/budget', ({ body: { bytes } }) => {
    const budget = { bytes, used_bytes: 0.6 * MIB, percent: 0, low: false };
    server.on('GET /v1/hunts/{hunt}/budget', budget);
    return budget;
  });
  allowResultsPage();
  await openConsole('h/old-town/results');
  await user.click(screen.getByText('Other systems and storage'));
  expect(screen.getByText('0.6 of 1 MiB used')).toBeVisible();
  await expectAccessible();

  const [inWarning] = screen.getAllByRole('button', { name: 'Change the budget' });
  await user.click(inWarning!);
  await fill(field('Storage budget in MiB'), '256');
  await press('Save');

  expect(server.bodies('PUT /v1/hunts/{hunt}/budget')).toEqual([{ bytes: 256 * MIB }]);
  expect(shown()).toContain('0.6 of 256 MiB used');
  expect(shown()).not.toContain('% full');
});
