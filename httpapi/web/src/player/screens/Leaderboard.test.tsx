import { expect, test } from 'vitest';
import { at, MINUTE, screen, user } from '../../testing';
import { backend, items, openApp, openTab, row, screenText } from '../../testing/player';

const division = 'u14';
const owls = row('Owls', { division, rank: 1, score: 10, solves: 1, finished_at: at(-MINUTE), elapsed: '20m0s' });
const otters = row('Otters', { division, score: 54, solves: 3, time_to_last_score: '15m0s' });

/** A race that has been closed. The Otters have missed the finish. */
function closedRace(): void {
  backend.set({
    hunt: {
      state: 'closed',
      ranking: ['points', 'elapsed', 'last_score'],
      place_requires: 'finish',
      divisions: [{ id: division, title: 'Under 14' }],
    },
    team: { division, score: 54, solves: 3, clock: { state: 'over' }, place_status: 'not_finished' },
    standings: { rows: [owls, { ...otters, status: 'not_finished' }] },
  });
}

test('a team without a solve has no rank', async () => {
  await openApp('leaderboard', { standings: { rows: [row('Otters', { rank: 1 }), row('Owls', { rank: 1 })] } });

  expect(items('Leaderboard')[0]).toMatch(/^Rank – Otters/);
});

test('the only team has no rank', async () => {
  await openApp('leaderboard', { standings: { rows: [row('Otters', { rank: 1, solves: 1 })] } });

  expect(items('Leaderboard')).toEqual([expect.stringMatching(/^Otters/)]);
});

test('a team that has missed the finish sees its division, and why it has no place', async () => {
  closedRace();
  await openApp('leaderboard');

  expect(screen.getByRole('radio', { name: 'Under 14' })).toBeChecked();
  expect(items('Leaderboard')).toEqual([
    expect.stringMatching(/Rank 1 Owls.*finished in/),
    expect.stringMatching(/Rank – Otters.*Did not finish.*scored in.*54/),
  ]);

  await openTab('Results');
  expect(screenText()).toContain('no place, because it missed the finish');
});

test('a finish that staff enter during a freeze gives its place only at the reveal', async () => {
  closedRace();
  await openApp('');

  const finish = { type: 'adjustment', kind: 'solve', clue: 'home', played_at: at(-5 * MINUTE) } as const;
  await backend.change({
    hunt: { frozen: true },
    team: { place_status: undefined, finished_at: finish.played_at, clock: { state: 'finished' } },
    timeline: backend.timelineWith(finish),
    standings: { frozen: true, division_rank: 1, rows: [owls, otters] },
  });
  expect(screenText()).toMatch(/Your place is not revealed yet.*counts as of/);
  expect(screenText()).not.toContain('1st place');
  await openTab('Ranks');
  expect(screenText()).toContain('The results will be revealed');
  expect(screenText()).not.toMatch(/Owls|still count/);

  const rows = [
    { ...otters, rank: 1 },
    { ...owls, rank: 2 },
  ];
  await backend.change({ hunt: { frozen: false }, standings: { division_rank: 1, rows } });
  expect(screenText()).toMatch(/Rank 1 Otters.*Rank 2 Owls/);
  await openTab('Results');
  expect(screenText()).toMatch(/1st place in Under 14.*Scored in/);
});

test('a team below the listed rows sees its rank in its division, and among all teams', async () => {
  await openApp('leaderboard', {
    hunt: { divisions: [{ id: division, title: 'Under 14' }] },
    team: { division, score: 1 },
    standings: { rows: [owls], truncated: true, division_rank: 27, rank: 29 },
  });
  expect(items('Leaderboard').at(-1)).toMatch(/^Rank 27 Otters/);

  await user.click(screen.getByRole('radio', { name: 'All teams' }));

  expect(items('Leaderboard').at(-1)).toMatch(/^Rank 29 Otters/);
});
