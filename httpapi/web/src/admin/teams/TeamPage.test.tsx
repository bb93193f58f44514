import { beforeEach, expect, test } from 'vitest';
import type { Hunt, Schemas, Team, TeamEvent } from '../../data/model';
import { at, example, expectAccessible, fill, HOUR, MINUTE, rows, screen, server, user, within } from '../../testing';
import {
  button,
  changed,
  changesResults,
  choose,
  field,
  front,
  items,
  oldTown,
  openConsole,
  press,
  shown,
  team,
} from '../../testing/console';

const TEAM = 'GET /v1/hunts/{hunt}/teams/{team}';
const EDIT = 'PATCH /v1/hunts/{hunt}/teams/{team}';
const ADJUST = 'POST /v1/hunts/{hunt}/teams/{team}/adjustments';
const UNDO = 'DELETE /v1/hunts/{hunt}/teams/{team}/adjustments/{adjustment}';
const CLUES = 'GET /v1/hunts/{hunt}/teams/{team}/clues';

let kim: Team;
let events: TeamEvent[];

function record(event: Partial<TeamEvent> & Pick<TeamEvent, 'type'>) {
  events.push({ seq: events.length + 1, at: at(events.length), points: 0, score: 0, ...event });
}

beforeEach(() => {
  kim = team('Kim', { join_code: '4QYA-WKRT-B5BD' });
  events = [];
  server.on(TEAM, () => kim);
  server.on(EDIT, ({ body }) => (kim = { ...kim, ...body } as Team));
  server.on('GET /v1/hunts/{hunt}/teams/{team}/timeline', () => ({ events }));
  server.allow('GET /v1/hunts/{hunt}/leaderboard');
  server.on('GET /v1/hunts/{hunt}/notices', { notices: [] });
  server.allow(ADJUST, UNDO);
});

const openTeam = (hunt?: Hunt) => openConsole('h/old-town/teams/kim', { hunt });

test('the timeline follows the team’s guesses', async () => {
  await openTeam();

  record({ type: 'submission', clue: 'gate', answer: 'barley', verdict: 'incorrect' });
  await server.emit('submission', { team: 'kim' });

  expect(items('Timeline')).toEqual([expect.stringMatching(/^Wrong guess at “The Gate” .* barley$/)]);
});

test('the timeline names a clue that was deleted', async () => {
  const hunt = oldTown({}, { deleted_clues: [{ id: 'row-0a1b2c3d', prompt: 'What has keys?' }] });
  record({ type: 'submission', clue: 'row-0a1b2c3d', answer: 'piano', verdict: 'correct' });

  await openTeam(hunt);

  expect(items('Timeline')).toEqual([expect.stringMatching(/^Solved “What has keys\?”/)]);
});

test('points are deducted, and the deduction is undone from the timeline', async () => {
  server.on(ADJUST, () => {
    record({ type: 'adjustment', kind: 'points', adjustment: '7', points: -7 });
    const places = [
      { team: 'kim', name: 'Kim', before: { rank: 1, score: 20, solves: 2 }, after: { rank: 2, score: 13, solves: 2 } },
    ];
    return example(ADJUST, { results: { teams: 2, places } });
  });
  server.on(UNDO, example(UNDO, { results: { teams: 0, places: [], unknown: true } }));
  await openTeam();

  await press('Adjust');
  await user.click(field('Deduct points'));
  await fill(field('Points'), '7');
  await fill(field('Reason'), 'Ran across the road');
  await press('Apply');
  expect(server.bodies(ADJUST)).toEqual([{ kind: 'points', value: -7, reason: 'Ran across the road' }]);
  expect(shown()).toMatch(/Kim: .7, now 13 ?The results of 2 teams have changed/);
  await expectAccessible();

  await press('Undo: Score adjusted');
  expect(server.last(UNDO).params).toMatchObject({ team: 'kim', adjustment: '7' });
  expect(shown()).toContain('See Results for the new ranks.');
});

test('a clue is unlocked among what the team sees, and a reset locks it again', async () => {
  const tower = { ...example(CLUES).clues[0]!, id: 'tower', title: 'The Tower', prompt: 'Count the steps.' };
  server.on(CLUES, example(CLUES, { clues: [] }));
  server.on(ADJUST, () => {
    server.on(CLUES, example(CLUES, { clues: [tower] }));
    return example(ADJUST);
  });
  server.on('POST /v1/hunts/{hunt}/teams/{team}/reset', () => {
    server.on(CLUES, example(CLUES, { clues: [] }));
    return kim;
  });
  await openTeam();
  await user.click(field('What it sees'));

  await press('Unlock The Tower');
  await fill(field('Reason'), 'The gate is closed');
  await press('Apply');
  await user.click(screen.getByText('The Tower'));
  expect(server.bodies(ADJUST)).toEqual([{ kind: 'unlock', clue: 'tower', reason: 'The gate is closed' }]);
  expect(screen.getByText('Count the steps.')).toBeVisible();

  await choose('More actions', 'Reset team');
  await press('Reset team');
  expect(button('Unlock The Tower')).toBeVisible();
});

test('an edit sends only the changed fields, and Undo restores them', async () => {
  await openTeam();

  await press('Edit');
  await user.selectOptions(field('Status'), 'Hidden');
  await fill(field('Time limit in minutes'), '90');
  await press('Save');
  await press('Undo');

  expect(server.bodies(EDIT)).toEqual([
    { status: 'hidden', time_limit: '5400s' },
    { status: 'active', time_limit: '' },
  ]);
});

test('a disqualification is in the timeline with its reason', async () => {
  server.on(EDIT, ({ body }) => {
    record({ type: 'updated', status: body.status, reason: body.reason });
    return (kim = { ...kim, ...body } as Team);
  });
  await openTeam();

  await press('Edit');
  await user.selectOptions(field('Status'), 'Disqualified');
  await fill(field('Reason (optional)'), 'Took a taxi');
  await press('Save');

  expect(items('Timeline')).toEqual([expect.stringMatching(/^New status: Disqualified .* Took a taxi$/)]);
});

test('a team gets a category', async () => {
  await openTeam(oldTown({ categories: [{ id: 'vet', title: 'Veterans' }] }));

  await press('Edit');
  await user.click(field('Veterans'));
  await press('Save');

  expect(server.bodies(EDIT)).toEqual([{ categories: ['vet'] }]);
  expect(screen.queryByRole('dialog')).toBeNull();
  expect(shown()).toContain('Veterans');
});

test('a deletion returns to the list of teams', async () => {
  server.allow('DELETE /v1/hunts/{hunt}/teams/{team}');
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [team('Owls')] });
  await openTeam();

  await choose('More actions', 'Delete team');
  await press('Delete team');

  expect(server.last('DELETE /v1/hunts/{hunt}/teams/{team}').params.team).toBe('kim');
  expect(rows()).toEqual([expect.stringMatching(/^Owls /)]);
});

test('a runner who was entered for the wrong course is moved, and rejudged', async () => {
  const divisions = ['Short', 'Long'].map((title) => ({ id: title.toLowerCase(), title }));
  const courses = divisions.map(({ id }) => ({ id, rounds: [id] }));
  kim = { ...kim, division: 'short', solves: 2 };

  const changes = ['gate', 'crypt', 'tower'].map((clue): Schemas['RejudgeChange'] => ({
    team: 'kim',
    name: 'Kim',
    clue,
    before: 'unsolved',
    after: 'solved',
  }));
  server.on('POST /v1/hunts/{hunt}/rejudge', example('POST /v1/hunts/{hunt}/rejudge', { changes, done: true }));
  const short = { division: 'short', rank: 1, division_rank: 1, score: 0, solves: 2 };
  const moved = { division: 'long', score: 0, solves: 0, status: 'not_finished' } as const;
  const rejudged = { division: 'long', rank: 1, score: 0, solves: 3 };
  const places = [{ team: 'kim', name: 'Kim', before: moved, after: rejudged }];
  server.on('POST /v1/hunts/{hunt}/results/preview', { changes: [], total_changes: 0, places, total_places: 1 });
  server.on(EDIT, ({ query }) =>
    query.confirm ? kim : changesResults([{ team: 'kim', name: 'Kim', before: short, after: moved }]),
  );
  await openTeam(oldTown({ divisions }, { divisions: courses }));

  await press('Edit');
  await user.selectOptions(field('Division'), 'Long');
  await press('Save');
  expect(shown()).toContain('Short: Kim would lose first place.');
  expect(rows(front())).toEqual([expect.stringMatching(/^Kim Short Long /), 'Solved 2 0']);
  expect(within(front()).queryByRole('columnheader', { name: 'Score' })).toBeNull();
  await expectAccessible();

  await press('Change the results');
  expect(server.last(EDIT)).toMatchObject({ query: { confirm: 'true' }, body: { division: 'long' } });
  expect(items('What would change')).toEqual(['Kim The Gate Solved', 'Kim The Crypt Solved', 'Kim The Tower Solved']);
  expect(rows(screen.getByRole('table', { name: 'Places that would change' }))).toEqual([
    expect.stringMatching(/^Kim /),
    'Solved 0 3',
  ]);
  await expectAccessible();

  await press('Rejudge');
  expect(server.last('POST /v1/hunts/{hunt}/rejudge').body).toEqual({ team: 'kim', revoke: false, dry_run: false });
  expect(shown()).toContain('Rejudged: 3 changes.');
});

test('a finish that is granted late gets the time at which it happened', async () => {
  kim.clock = { state: 'late', starts_at: at(-3 * HOUR), deadline: at(-2 * HOUR) };
  await openTeam(oldTown({ time_zone: 'Asia/Tokyo' }));

  await press('Adjust');
  await user.selectOptions(field('Adjustment'), 'solve');
  await user.selectOptions(field('Clue'), 'tower');
  expect(shown()).toMatch(/This makes the team (1 hr 59 min.*|2 hr) late/);

  // The team started at 9:05 in Tokyo.
  await user.click(field('Earlier'));
  await fill(field('Happened at (Tokyo time)'), '2026-01-02T10:00');
  expect(shown()).not.toContain('late');

  await fill(field('Reason'), 'Flat battery');
  await press('Apply');
  const finish = at(-3 * HOUR + 55 * MINUTE);
  expect(server.bodies(ADJUST)).toEqual([{ kind: 'solve', clue: 'tower', at: finish, reason: 'Flat battery' }]);
});

test('a delayed solve offers to accept the reported times of all teams, after a preview', async () => {
  const ACCEPT = 'POST /v1/hunts/{hunt}/changes';
  const PREVIEW = 'POST /v1/hunts/{hunt}/results/preview';
  record({ type: 'submission', verdict: 'correct', clue: 'gate', claimed_at: at(-50 * MINUTE) });
  kim.clues = [{ id: 'gate', state: 'solved', attempts: 0, hints_taken: [], solved_at: events[0]!.at }];
  server.on(PREVIEW, { changes: [], total_changes: 0, places: [], total_places: 0 });
  server.on(ACCEPT, changed());
  await openTeam();

  await press('Accept reported times…');
  expect(server.bodies(PREVIEW)).toEqual([{ claimed_times: true }]);
  expect(shown()).toContain('can fake');
  expect(server.requests(ACCEPT)).toHaveLength(0);

  await press('Accept');
  expect(server.bodies(ACCEPT)).toEqual([{ claimed_times: true }]);
});

test('the personal data of one team is erased', async () => {
  server.on('POST /v1/hunts/{hunt}/erase', { teams: 1, photos: 0, submissions: 1, done: true });
  await openTeam();

  await press('Erase…');
  await expectAccessible();
  await press('Erase permanently');

  expect(server.bodies('POST /v1/hunts/{hunt}/erase')).toMatchObject([{ teams: ['kim'], photos: true }]);
});
