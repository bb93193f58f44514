import { beforeEach, expect, test } from 'vitest';
import type { Schemas } from '../../data/model';
import { advance, at, expectAccessible, MINUTE, rows, screen, SECOND, server, user } from '../../testing';
import {
  allowResultsPage,
  button,
  changed,
  field,
  front,
  NO_LATE_PLAY,
  oldTown,
  openConsole,
  press,
  shown,
} from '../../testing/console';

const REPORT = 'GET /v1/hunts/{hunt}/late_play';
const DECIDE = 'POST /v1/hunts/{hunt}/changes';
const PREVIEW = 'POST /v1/hunts/{hunt}/results/preview';

/** Returns the report after two guesses of the Otters have arrived, when the solutions were public. */
function twoGuesses(dismissed: boolean): Schemas['LatePlay'] {
  const guess = { type: 'guess', claimed_at: at(-9 * MINUTE), at: at(0), after_solutions: true, dismissed } as const;
  const actions = [
    { ...guess, id: 1, clue: 'gate', answer: 'iron' },
    { ...guess, id: 2, clue: 'crypt', answer: 'bones' },
  ];
  const undecided = dismissed ? 0 : 1;
  return { ...NO_LATE_PLAY, undecided, teams: [{ team: 'otters', name: 'Otters', undecided, actions }] };
}

/** The Otters would pass the Moles. */
const PLACES = ['Otters – 1 0 30', 'Moles 1 2 10'];

beforeEach(() => {
  const places = [
    { team: 'otters', name: 'Otters', before: { score: 0, solves: 0 }, after: { rank: 1, score: 30, solves: 2 } },
    {
      team: 'moles',
      name: 'Moles',
      before: { rank: 1, score: 10, solves: 1 },
      after: { rank: 2, score: 10, solves: 1 },
    },
  ];
  server.on(PREVIEW, { changes: [], total_changes: 0, places, total_places: 2 });
  allowResultsPage();
});

const openResults = () => openConsole('h/old-town/results', { hunt: oldTown({ state: 'closed', offline: 'all' }) });

test('a silent phone is named until its play arrives', async () => {
  const silent_phones = [{ team: 'otters', name: 'Otters', reported_at: at(-10 * MINUTE) }];
  server.on(REPORT, { ...NO_LATE_PLAY, phones: 1, silent: 1, silent_phones });
  await openResults();
  expect(shown()).toContain('1 phone has not reported');
  await expectAccessible();

  server.on(REPORT, twoGuesses(false));
  await advance(6 * SECOND);

  expect(shown()).toContain('Play of 1 team awaits your decision');
  expect(shown()).not.toContain('has not reported');
});

test('play after the solutions is not selected, and can be dismissed', async () => {
  server.on(REPORT, twoGuesses(false));
  server.on(DECIDE, () => {
    server.on(REPORT, twoGuesses(true));
    return changed();
  });
  await openResults();

  await press('Review');
  expect(shown()).toContain('Nothing is selected. If you accepted everything:');
  expect(rows(front())).toEqual(PLACES);
  expect(button('Accept')).toBeDisabled();
  expect(button('Dismiss all')).toHaveClass('secondary');

  await press('Dismiss all');
  expect(server.bodies(DECIDE)).toEqual([{ late_play: [{ team: 'otters', decision: 'dismiss', actions: [1, 2] }] }]);
  expect(shown()).toContain('You have dismissed late play of 1 team.');
});

test('play that was dismissed can still be accepted', async () => {
  server.on(REPORT, twoGuesses(true));
  server.on(DECIDE, () => {
    const leaderboard = [{ rank: 1, team: 'otters', name: 'Otters', score: 30, solves: 2 }];
    server.on('GET /v1/hunts/{hunt}/leaderboard', { frozen: false, leaderboard });
    server.on(REPORT, NO_LATE_PLAY);
    return changed();
  });
  await openResults();

  await press('Review');
  await user.click(field(/^Otters/));
  await user.click(screen.getByText('2 actions'));
  expect(screen.getByText('bones')).toBeVisible();
  expect(server.last(PREVIEW).body).toEqual({ late_play: [{ team: 'otters', actions: [1, 2] }] });
  expect(rows(front())).toEqual(PLACES);
  await expectAccessible();

  await press('Accept');
  expect(server.bodies(DECIDE)).toEqual([{ late_play: [{ team: 'otters', decision: 'accept', actions: [1, 2] }] }]);
  expect(rows()).toEqual([expect.stringMatching(/^Otters .* 30$/)]);
});

test('reported times are accepted for all teams, and do not select play after the solutions', async () => {
  server.on(REPORT, twoGuesses(false));
  server.on(DECIDE, changed());
  await openResults();

  await press('Review');
  expect(shown()).toContain('counts from when it arrived');
  await user.click(field(/^Use the reported times of all teams/));
  expect(shown()).toContain('can fake');
  expect(server.last(PREVIEW).body).toEqual({ late_play: [], claimed_times: true });
  await expectAccessible();

  await press('Accept the selected');
  expect(server.bodies(DECIDE)).toEqual([
    { claimed_times: true, late_play: [{ team: 'otters', decision: 'dismiss', actions: [1, 2] }] },
  ]);
});

test('a hunt that counts reported times offers no choice', async () => {
  server.on(REPORT, { ...twoGuesses(false), claimed_times: true });
  await openResults();

  await press('Review');

  expect(shown()).toContain('counts at the times that the phone reports');
  expect(shown()).not.toContain('Use the reported times of all teams');
});
