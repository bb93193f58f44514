import { beforeEach, expect, test } from 'vitest';
import type { Row } from '../../data/model';
import { at, dialog, expectAccessible, rows, server, textOf, user } from '../../testing';
import { allowResultsPage, field, oldTown, openConsole, press, serveHunt, shown } from '../../testing/console';

const row = (name: string, rank: number, score: number): Row => ({ team: name, name, rank, score, solves: 2 });
const HARES: Row = { team: 'Hares', name: 'Hares', score: 0, solves: 0 };

/** The Owls have taken the lead behind the freeze. */
const FROZEN = [row('Foxes', 1, 9), row('Owls', 2, 6), HARES];
const REAL = [row('Owls', 1, 22), row('Foxes', 2, 9), HARES];

const hunt = oldTown({ state: 'closed', ranking: ['points'], frozen: true, freeze_at: at(0) });

beforeEach(async () => {
  server.on('GET /v1/hunts/{hunt}/leaderboard', ({ query }) =>
    query.view === 'public' ? { frozen: true, leaderboard: FROZEN } : { frozen: false, leaderboard: REAL },
  );
  allowResultsPage();
  await openConsole('h/old-town/results', { hunt });
});

test('behind a freeze, the page shows the real standings only on request', async () => {
  expect(rows()).toEqual(['1 Foxes 2 9', '2 Owls 2 6', '– Hares Nothing solved 0 0']);

  await user.click(field('Real'));

  expect(rows()).toEqual(['1 Owls +16 1 2 22', '2 Foxes 1 2 9', '– Hares Nothing solved 0 0']);
  await expectAccessible();
});

test('the places are presented from last to first, and are published only by the button at the end', async () => {
  const spotlight = () => dialog().getByRole('status');
  server.on('POST /v1/hunts/{hunt}/reveal', () => serveHunt({ ...hunt, frozen: false }));

  await press('Present');
  expect(shown()).toContain('Press the space bar');
  expect(shown()).not.toMatch(/Foxes|Owls/);

  await user.keyboard(' ');
  expect(textOf(spotlight())).toMatch(/2nd place Foxes 9 points/);
  expect(shown()).not.toContain('Owls');

  await user.click(spotlight());
  expect(textOf(spotlight())).toMatch(/1st place Owls 22 points/);
  expect(server.requests('POST /v1/hunts/{hunt}/reveal')).toEqual([]);
  await expectAccessible();

  await press('Publish the results');
  expect(shown()).toContain('All teams can see these results.');
});
