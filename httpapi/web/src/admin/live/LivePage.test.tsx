import { beforeEach, expect, test } from 'vitest';
import type { Hunt, Schemas } from '../../data/model';
import {
  advance,
  at,
  example,
  expectAccessible,
  fill,
  MINUTE,
  screen,
  SECOND,
  server,
  textOf,
  user,
  within,
} from '../../testing';
import {
  allowLivePage,
  choose,
  field,
  items,
  oldTown,
  openConsole,
  press,
  serveHunt,
  team,
} from '../../testing/console';
import type { ClueProgress, TeamProgress } from './cells';

const GUESSES = 'GET /v1/hunts/{hunt}/submissions';

const pier = { lat: 56.49759, lon: -2.00593 };
const clues = [
  { id: 'pier', title: 'The pier', location: pier, answers: [{ kind: 'geo' as const, ...pier }] },
  { id: 'flags', title: 'Signal flags', answers: ['kelp'] },
];

/** The rows of the server's report, the longest stuck first. */
let report: TeamProgress[];

function playing(name: string, flags: Partial<ClueProgress> = {}, fields: Partial<TeamProgress> = {}): TeamProgress {
  return {
    team: name.toLowerCase(),
    name,
    kind: 'normal',
    status: 'active',
    clock: { state: 'running' },
    not_back: true,
    clues: [{ clue: 'flags', state: 'open', unlocked_at: at(-2 * MINUTE), open_for: '2m0s', ...flags }],
    ...fields,
  };
}

function guess(name: string, answer: string, verdict: Schemas['HuntSubmission']['verdict'] = 'incorrect') {
  const fields = { team: name.toLowerCase(), team_name: name, submission: answer, clue: 'flags', answer, verdict };
  return { ...example(GUESSES).submissions[0]!, claimed_at: undefined, played_at: undefined, ...fields };
}

beforeEach(() => {
  report = [playing('Seals', { attempts: 2, exhausted: true }), playing('Otters'), playing('Gulls')];
  server.on('GET /v1/hunts/{hunt}/progress', ({ query }) => {
    const progress = report.filter(({ not_back }) => not_back || !query.not_back);
    return example('GET /v1/hunts/{hunt}/progress', { progress });
  });
  server.on(GUESSES, { submissions: [guess('Seals', 'weed'), guess('Seals', 'algae')] });
  allowLivePage();
});

const openLive = (view = '', hunt: Hunt = oldTown({}, { clues })) => openConsole(`h/old-town/live/${view}`, { hunt });
const rowOf = (name: string) => within(screen.getByRole('link', { name }).closest('tr')!);

test('the arrow keys lead to a stuck team’s cell, which shows its guesses and gives more attempts', async () => {
  server.on('POST /v1/hunts/{hunt}/teams/{team}/adjustments', () => {
    report[0] = playing('Seals', { attempts: 2 });
    return example('POST /v1/hunts/{hunt}/teams/{team}/adjustments');
  });
  await openLive();
  expect(screen.getAllByRole('rowheader').map((header) => textOf(header).split(' ')[0])).toEqual([
    'Seals',
    'Otters',
    'Gulls',
  ]);
  await expectAccessible();

  screen.getByRole('link', { name: 'Seals' }).focus();
  await user.keyboard('{ArrowRight}{ArrowRight}');
  expect(document.activeElement).toHaveAccessibleName(/^Signal flags: Stuck.*2 wrong guesses, no attempts left/);

  await user.keyboard('{Enter}');
  expect(server.last(GUESSES).query).toMatchObject({ team: 'seals', clue: 'flags' });
  expect(items('Guesses')).toEqual([expect.stringMatching(/^weed /), expect.stringMatching(/^algae /)]);
  await expectAccessible();

  await press('Give 3 more attempts');
  await press('Give 3 more attempts');
  await press('Close');
  expect(server.last('POST /v1/hunts/{hunt}/teams/{team}/adjustments')).toMatchObject({
    params: { team: 'seals' },
    body: { kind: 'attempts', clue: 'flags', value: 3 },
  });
  expect(rowOf('Seals').getByRole('button', { name: /^Signal flags: Working/ })).toBeVisible();
});

test('an announcement from a cell goes to its team, and is listed above older ones', async () => {
  const notices: Schemas['Notice'][] = [{ id: '1', at: at(-MINUTE), text: 'Thunder' }];
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [team('Seals')] });
  server.on('GET /v1/hunts/{hunt}/notices', () => ({ notices }));
  server.on('POST /v1/hunts/{hunt}/notices', ({ body }) => {
    notices.push({ id: '2', at: at(0), text: body.text, teams: body.teams });
    return notices[1]!;
  });
  await openLive();

  await user.click(rowOf('Seals').getByRole('button', { name: /^Signal flags/ }));
  await press('Send an announcement');
  await fill(field('Announcement'), 'Read the flags from the top.');
  await press('Send');
  await press('Close');
  await user.click(field('Announcements'));

  expect(
    within(screen.getByRole('region', { name: 'Sent announcements' }))
      .getAllByRole('listitem')
      .map(textOf),
  ).toEqual([
    expect.stringMatching(/ Seals Read the flags from the top\.$/),
    expect.stringMatching(/ All teams Thunder$/),
  ]);
});

test('a row counts only the clues of its team’s course', async () => {
  const courses = {
    divisions: [{ id: 'short', rounds: ['near'] }],
    clues: ['near', 'near', 'far'].map((round, i) => ({ id: `c${i}`, round, answers: ['x'] })),
  };
  const solved = ['c0', 'c1'].map((clue): ClueProgress => ({ clue, state: 'solved', unlocked_at: at(0) }));
  report = [playing('Ants', {}, { division: 'short', clues: solved })];

  await openLive('', oldTown({}, courses));

  expect(screen.getByRole('rowheader')).toHaveTextContent('2/2');
});

test('a common wrong answer becomes a nudge', async () => {
  server.on('GET /v1/hunts/{hunt}/wrong_answers', {
    ...example('GET /v1/hunts/{hunt}/wrong_answers'),
    wrong_answers: [{ clue: 'flags', answer: 'weed', count: 1, teams: 1 }],
  });
  server.on('PUT /v1/hunts/{hunt}', () => {
    server.on(
      'GET /v1/hunts/{hunt}/wrong_answers',
      example('GET /v1/hunts/{hunt}/wrong_answers', { wrong_answers: [] }),
    );
    return serveHunt(oldTown({ version: 3 }, { clues }));
  });
  await openLive('guesses');

  await press('Make “weed” a nudge');
  await fill(field('Reply'), 'Which weed?');
  await press('Add nudge');

  const saved = server.last('PUT /v1/hunts/{hunt}');
  expect(saved.headers.get('If-Match')).toBe('"2"');
  expect(saved.body).toMatchObject({
    clues: [clues[0], { ...clues[1], nudges: [{ value: 'weed', reply: 'Which weed?' }] }],
  });
  expect(screen.queryByRole('button', { name: 'Make “weed” a nudge' })).toBeNull();
});

test('the list of guesses follows play, and is filtered by verdict', async () => {
  server.allow('GET /v1/hunts/{hunt}/wrong_answers');
  await openLive('guesses');

  const all = [guess('Otters', 'WEED', 'nudge'), guess('Seals', 'weed'), guess('Seals', 'algae')];
  server.on(GUESSES, ({ query }) => ({
    submissions: all.filter(({ verdict }) => verdict === (query.verdict ?? verdict)),
  }));
  await server.emit('submission', { team: 'otters' });
  expect(items('All guesses')[0]).toMatch(/^WEED .* Otters Signal flags Nudge$/);
  await expectAccessible();

  await user.selectOptions(field('Verdict'), 'Wrong');
  expect(items('All guesses')).toEqual([expect.stringMatching(/^weed /), expect.stringMatching(/^algae /)]);
});

test('after a rejudge, the guesses say what counts now', async () => {
  server.allow('GET /v1/hunts/{hunt}/wrong_answers');
  await openLive('guesses');

  const submissions = [
    { ...guess('Seals', '1889'), accepted: true },
    { ...guess('Otters', '1887', 'correct'), revoked: true },
  ];
  server.on(GUESSES, { submissions });
  await server.emit('progress', { team: 'seals' });

  expect(items('All guesses')).toEqual([
    expect.stringMatching(/^1889 .* Counts now At first: Wrong$/),
    expect.stringMatching(/^1887 .* No longer counts At first: Correct$/),
  ]);
  expect(screen.queryByRole('button', { name: /Accept “1889”/ })).toBeNull();
});

test('the grid does not call a guess wrong that a rejudge has accepted', async () => {
  report = [playing('Seals', { state: 'solved', open_for: undefined, attempts: 1, excused: 1 })];

  await openLive();

  expect(rowOf('Seals').getByRole('button', { name: 'Signal flags: Solved' })).toBeVisible();
});

test('the map groups the check-ins, and a team that finishes is back', async () => {
  const check_in = { at: at(-MINUTE), source: 'position', clue: 'pier', ...pier } as const;
  report = [playing('Otters', {}, { check_in }), playing('Gulls', {}, { check_in }), playing('Seals')];
  await openLive('map');
  await advance(SECOND);

  await press(/^2 teams, /);
  expect(screen.getAllByText('56.49759, -2.00593')).toHaveLength(2);
  await expectAccessible();

  report[1] = { ...report[1]!, not_back: false, clock: { state: 'finished' } };
  await server.emit('leaderboard');
  expect(
    within(screen.getByRole('region', { name: 'Not back' }))
      .getAllByRole('listitem')
      .map(textOf),
  ).toEqual(['Otters Checked in for “The pier”, 1 min ago', 'Seals No check-in']);
});

test('the big screen is shared by a link whose token is in the fragment', async () => {
  server.on('GET /v1/hunts/{hunt}/displays', { displays: [] });
  server.on('POST /v1/hunts/{hunt}/displays', example('POST /v1/hunts/{hunt}/displays', { token: 'cairn_d_hall' }));
  await openLive('', oldTown({ url: 'https://hunt.example/h/old-town' }));

  await choose('More controls', 'Share screen');
  await fill(field('Name of the screen'), 'Hall');
  await press('Make link');

  expect(server.bodies('POST /v1/hunts/{hunt}/displays')).toEqual([{ name: 'Hall' }]);
  expect(field('Link')).toHaveValue('https://hunt.example/h/old-town/board#token=cairn_d_hall');
  await expectAccessible();
});

test('a photo hunt has no grid, guesses or freeze', async () => {
  server.allow('GET /v1/hunts/{hunt}/teams');
  server.allow('GET /v1/hunts/{hunt}/notices');
  const document = { id: 'old-town', clues: [{ id: 'cake', answers: [{ kind: 'photo' as const }] }] };
  await openLive('grid', oldTown({ occasion: 'photos', finish_clue: undefined, document }));

  expect(screen.getByRole('button', { name: 'End' })).toBeVisible();
  expect(screen.queryByRole('link', { name: 'Otters' })).toBeNull();
  expect(screen.queryByRole('radio')).toBeNull();
  expect(screen.queryByRole('button', { name: 'Freeze' })).toBeNull();
});

test('a photo that arrives after the end is announced before the album is downloaded without it', async () => {
  await openLive('', oldTown({ occasion: 'photos', state: 'closed' }));
  await server.emit('reset');
  const actions = [{ id: 1, type: 'guess' as const, media: 'ab', claimed_at: at(0), at: at(0), after_solutions: true }];
  const teams = [{ team: 'ben', name: 'Ben', undecided: 1, actions }];
  server.on('GET /v1/hunts/{hunt}/late_play', example('GET /v1/hunts/{hunt}/late_play', { teams }));

  await server.emit('submission', { team: 'ben' });
  await advance(6 * SECOND);

  expect(screen.getByText('1 photo arrived late')).toBeVisible();
});
