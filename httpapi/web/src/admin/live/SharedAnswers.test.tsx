import { expect, test } from 'vitest';
import { at, MINUTE, server } from '../../testing';
import { allowLivePage, items, oldTown, openConsole } from '../../testing/console';

test('a team that has sent the answer of another team is named beside that team', async () => {
  const clues = [{ id: 'rsa', title: 'Small primes', answers: [{ kind: 'per_team' as const }] }];
  const teams = { team: 'magpies', team_name: 'Magpies', owner: 'otters', owner_name: 'Otters' };
  const shared = { ...teams, clue: 'rsa', at: at(-MINUTE) };
  server.on('GET /v1/hunts/{hunt}/shared_answers', { total: 1, shared_answers: [shared] });
  server.allow('GET /v1/hunts/{hunt}/submissions', 'GET /v1/hunts/{hunt}/wrong_answers');
  allowLivePage();

  await openConsole('h/old-town/live/guesses', { hunt: oldTown({}, { clues }) });

  expect(items('Shared answers')).toEqual([
    expect.stringMatching(/^Sent by Magpies Answer of Otters .* Small primes$/),
  ]);
});
