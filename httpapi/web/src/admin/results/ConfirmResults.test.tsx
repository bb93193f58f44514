import { expect, test } from 'vitest';
import type { Schemas } from '../../data/model';
import { advance, at, expectAccessible, fireEvent, MINUTE, problem, rows, screen, server, settle } from '../../testing';
import {
  allowLivePage,
  button,
  changed,
  changesResults,
  choose,
  field,
  front,
  oldTown,
  openConsole,
  press,
  shown,
  team,
} from '../../testing/console';
import { openEditor, store, stored, type } from '../../testing/editor';
import { api } from '../data';
import { attempt } from '../ui';

const SAVE = 'PUT /v1/hunts/{hunt}';
const CHANGE = 'POST /v1/hunts/{hunt}/changes';
const REMOVE_PAUSE = 'DELETE /v1/hunts/{hunt}/pauses';

function row(name: string, before: Partial<Schemas['Place']>, after: typeof before): Schemas['PlaceChange'] {
  const place = { score: 10, solves: 1 };
  return { team: name.toLowerCase(), name, before: { ...place, ...before }, after: { ...place, ...after } };
}

const NEW_WINNER = [row('Owls', { rank: 2 }, { rank: 1 }), row('Foxes', { rank: 1, score: 50 }, { rank: 2, score: 5 })];

/** Lowers a clue's points in the editor, and presses Save. */
async function lowerPoints() {
  server.on(SAVE, ({ headers, query, text }) => {
    const isCurrent = headers.get('If-Match') === (stored().title ? '"2"' : '"1"');
    if (!isCurrent) return problem(412, 'precondition_failed');
    return query.confirm ? store(JSON.parse(text)) : changesResults(NEW_WINNER, { teams: 25 });
  });
  await openEditor({ id: 'relay', clues: [{ id: 'gate', points: 50, answers: ['iron'] }] }, 'clue=gate');
  await type('Points', '5');
  await press('Save');
}

/** Sends requests that no dialog has started, as Undo does. Each gets the rejection unless it is confirmed. */
async function removePauses(rejection: Response, count = 1, fields: Parameters<typeof oldTown>[0] = {}) {
  allowLivePage();
  server.on(REMOVE_PAUSE, ({ query }) => (query.confirm ? oldTown() : rejection.clone()));
  await openConsole('h/old-town/live', {
    hunt: oldTown({ categories: [{ id: 'vet', title: 'Veterans' }], ...fields }),
  });

  const params = { path: { hunt: 'old-town' }, query: { from: at(0), until: at(MINUTE) } };
  const outcomes = Array.from({ length: count }, () =>
    attempt(() => api.DELETE('/v1/hunts/{hunt}/pauses', { params })),
  );
  await settle();
  return outcomes;
}

test('a save shows the new winner, and is applied after a confirmation that takes its time', async () => {
  await lowerPoints();

  expect(shown()).toContain('Owls would take first place. Foxes would lose first place.');
  expect(rows(front())).toEqual(['Foxes 1 2 50 5', 'Owls 2 1 10']);
  expect(shown()).toContain('23 more teams change too.');
  await expectAccessible();

  await advance(11 * MINUTE); // longer than the request's timeout
  await press('Change the results');
  expect(stored().clues![0]!.points).toBe(5);
  expect(button('Saved')).toBeDisabled();
});

test('Cancel keeps the draft, and is no error', async () => {
  await lowerPoints();
  fireEvent.click(button('Change the results'), { detail: 2 }); // the end of a double tap on Save

  await press('Cancel');

  expect(server.requests(SAVE)).toHaveLength(1);
  expect(field('Points').value).toBe('5');
  expect(button('Save')).toBeEnabled();
  expect(screen.queryByRole('alert')).toBeNull();
});

test('a confirmation does not cover the merge with a colleague’s later save', async () => {
  await lowerPoints();
  store({ ...stored(), title: 'Relay' });

  await press('Change the results');
  expect(stored().clues![0]!.points).toBe(50);

  await press('Change the results');
  expect(stored()).toMatchObject({ title: 'Relay', clues: [{ points: 5 }] });
});

test.each([[[]], [NEW_WINNER]])('a warning is shown with and without changed places', async (places) => {
  const results = { teams: places.length, places, warning: true };
  await removePauses(
    problem(409, 'conflict', { reason: 'changes_results', detail: 'photos would be erased', results }),
  );

  expect(shown()).toContain('Photos would be erased.');
  expect(shown().includes('This would change the results')).toBe(places.length > 0);
  await press(places.length > 0 ? 'Change the results' : 'Apply anyway');
  expect(server.requests(REMOVE_PAUSE)).toHaveLength(2);
});

test('each consequence has a sentence with its numbers', async () => {
  const consequences: Schemas['Consequence'][] = [
    { kind: 'clues', teams: 2 },
    { kind: 'waiting_answers', teams: 1, answers: 3 },
  ];
  await removePauses(changesResults([], { warning: true, consequences }));

  expect(shown()).toContain('2 teams would lose clues that they can answer now.');
  expect(shown()).toContain('3 answers that wait for a judge would no longer count, from 1 team.');
});

test('a lesson shows grades, and neither ranks nor times', async () => {
  const places = [
    row('Ada', { rank: 1, percent: 100, time_to_last_score: '1m' }, { rank: 2, percent: 80, time_to_last_score: '2m' }),
    row('Ben', { rank: 2, percent: 90 }, { rank: 1, percent: 90 }),
  ];
  const rejection = changesResults(places, { warning: true, consequences: [{ kind: 'grades', teams: 1 }] });
  await removePauses(rejection, 1, { occasion: 'lesson', leaderboard: 'none' });

  expect(shown()).toMatch(/The grade of 1 pupil would change\..*Ada.*100%.*80%/s);
  expect(shown()).not.toMatch(/Ben|Rank|Time to score|first place/);
});

test('changed times, ranks in categories and solves are below their team', async () => {
  await removePauses(
    changesResults([
      row('Owls', { rank: 2, elapsed: '9m0.2s' }, { rank: 2, elapsed: '9m0.7s' }),
      row('Bees', { rank: 4, category_ranks: { vet: 2 } }, { rank: 3, category_ranks: { vet: 1 } }),
      row('Foxes', { rank: 3, elapsed: '10m3s', solves: 2 }, { status: 'not_finished' }),
    ]),
  );

  expect(rows(front())).toEqual([
    'Owls 2 10',
    'Time 9:00, changes by less than a second',
    'Foxes 3 Did not finish 10',
    'Time 10:03 – Solved 2 1',
    'Bees 4 3 10',
    'Rank in Veterans 2 1',
  ]);
  expect(shown()).not.toContain('First place');
});

test('an unknown effect is said to be unknown, and simultaneous requests are decided in turn', async () => {
  const results = { teams: 0, places: [], unknown: true };
  const outcomes = await removePauses(problem(409, 'conflict', { detail: 'the hunt is too large', results }), 2);
  expect(shown()).toMatch(/Cairn cannot tell which teams would gain or lose.* The hunt is too large\./);

  await press('Cancel');
  await press('Apply anyway');

  expect(await Promise.all(outcomes)).toEqual([false, true]);
  expect(server.last(REMOVE_PAUSE).query).toEqual({
    from: at(0),
    until: at(MINUTE),
    session: 'staff',
    confirm: 'true',
  });
  expect(document.querySelector('.snackbar')).toBeNull();
});

test('a plan of starts asks once for all teams, and Cancel sends nothing more', async () => {
  server.on('GET /v1/hunts/{hunt}/teams', { teams: ['Ants', 'Bees', 'Foxes', 'Owls'].map((name) => team(name)) });
  server.on(CHANGE, ({ query }) => (query.confirm ? changed() : changesResults(NEW_WINNER)));
  await openConsole('h/old-town/teams', { hunt: oldTown({ state: 'draft' }) });
  await choose('Starts', 'Plan the starts');

  await press('Set 4 starts');
  expect(rows(front())).toHaveLength(2);
  await press('Cancel');
  expect(server.requests(CHANGE)).toHaveLength(1);
  expect(screen.queryByRole('alert')).toBeNull();

  await press('Set 4 starts');
  await press('Change the results');
  expect(server.last(CHANGE).body.update_teams).toHaveLength(4);
  expect(screen.queryByRole('dialog')).toBeNull();
});
