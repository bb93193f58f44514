import { beforeEach, expect, test } from 'vitest';
import { at, MINUTE, rows, screen, server, user } from '../../testing';
import { allowResultsPage, oldTown, openConsole, shown, team } from '../../testing/console';

const hunt = oldTown({ offline: 'sealed' });
const otters = team('Otters', { pack: 'current', claimed_solves: 1 });

beforeEach(() => server.on('GET /v1/hunts/{hunt}/teams', { teams: [team('Herons', { pack: 'missing' }), otters] }));

test('the teams that have not downloaded an offline hunt are named', async () => {
  await openConsole('h/old-town/teams', { hunt });

  expect(shown()).toContain('Teams ready to play without a signal: 1 of 2');
  expect(screen.getByText(/^Not downloaded yet/)).toHaveTextContent('Herons');
});

test('a time that a phone has reported is marked in the results, and in the team’s timeline', async () => {
  const row = { team: 'otters', name: 'Otters', rank: 1, score: 1, solves: 1 };
  const times = { at: at(0), claimed_at: at(-5 * MINUTE), played_at: at(-5 * MINUTE) };
  server.on('GET /v1/hunts/{hunt}/leaderboard', { frozen: false, leaderboard: [row] });
  server.on('GET /v1/hunts/{hunt}/teams/{team}', otters);
  server.on('GET /v1/hunts/{hunt}/teams/{team}/timeline', {
    events: [{ seq: 1, type: 'submission', clue: 'gate', verdict: 'correct', points: 1, score: 1, ...times }],
  });
  server.on('GET /v1/hunts/{hunt}/notices', { notices: [] });
  allowResultsPage();

  await openConsole('h/old-town/results', { hunt });
  expect(rows()[0]).toContain('Otters 1 reported time');

  await user.click(screen.getByRole('link', { name: 'Otters' }));
  expect(screen.getByText('Reported time')).toBeVisible();
});
