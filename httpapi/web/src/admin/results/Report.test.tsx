import { expect, test } from 'vitest';
import { at, example, expectAccessible, HOUR, screen, server, textOf, user } from '../../testing';
import { allowLivePage, allowResultsPage, oldTown, openConsole, press } from '../../testing/console';
import type { Hunt, Schemas } from '../data';

const REPORT = 'GET /v1/hunts/{hunt}/report';
const REJUDGE = 'POST /v1/hunts/{hunt}/rejudge';

const nobody = { first: 0, later: 0, partial: 0, wrong: 0, skipped: 0, pending: 0, unanswered: 0, unreached: 0 };
const clue = (id: string, counts: Partial<Schemas['ReportClue']>) => ({
  clue: id,
  teams: 4,
  wrong_answers: [],
  ...nobody,
  ...counts,
});

const report: Schemas['Report'] = {
  run: 1,
  counted: 4,
  percent: 50,
  more: false,
  clues: [
    clue('unseen', { unreached: 4 }),
    clue('easy', { first: 1, unreached: 3 }),
    clue('hard', { first: 2, wrong: 2, wrong_answers: [{ answer: 'six', teams: 2 }] }),
  ],
  teams: [
    {
      team: 'ada',
      name: 'Ada',
      score: 5,
      possible: 10,
      percent: 50,
      clues: [{ clue: 'hard', outcome: 'first', points: 5 }],
    },
  ],
};

function openLesson(page: string, changes: Partial<Hunt>) {
  allowLivePage();
  allowResultsPage();
  server.fallBack(REPORT, report);
  const clues = report.clues.map(({ clue: id }) => ({ id, answers: ['8'] }));
  return openConsole(`h/old-town/${page}`, {
    hunt: oldTown({ leaderboard: 'none', frozen: false, ...changes }, { clues, matching: 'forgiving' }),
  });
}

test('after a lesson, one click leads to the grades, and one to the hardest clue, whose answer can be accepted', async () => {
  server.on(REJUDGE, example(REJUDGE, { changes: [], done: true }));
  await openLesson('live', { state: 'closed' });
  expect(screen.getByRole<HTMLAnchorElement>('link', { name: 'Grades (CSV)' }).href).toMatch(
    /format=report.*labels=en/,
  );

  await user.click(screen.getByRole('link', { name: 'Report' }));
  expect(screen.getAllByRole('heading', { level: 3 }).map(textOf)).toEqual(['3. hard', '2. easy', '1. unseen']);
  await expectAccessible();

  await press('Accept “six”');
  expect(server.bodies(REJUDGE)).toMatchObject([{ clue: 'hard', accept: 'six' }]);
});

test('the grades say how many near misses there are, and the report lists them first', async () => {
  const easy = clue('easy', { first: 3, wrong: 1, wrong_answers: [{ answer: 'about 8', teams: 1, near_miss: true }] });
  server.on(REPORT, { ...report, near_misses: 1, clues: [easy, report.clues[2]!] });
  server.on(REJUDGE, example(REJUDGE, { changes: [], done: true }));
  await openLesson('live', { state: 'closed' });

  await user.click(screen.getByRole('link', { name: '1 near miss to check' }));
  expect(screen.getAllByRole('heading', { level: 3 }).map(textOf)).toEqual(['1. easy', '2. hard', '1. easy']);

  await press('Accept “about 8”');
  expect(server.bodies(REJUDGE)).toMatchObject([{ clue: 'easy', accept: 'about 8' }]);
});

test('a hunt without a leaderboard has nothing to freeze', async () => {
  await openLesson('live', {});

  expect(screen.getByRole('button', { name: 'Pause' })).toBeTruthy();
  expect(screen.queryByRole('button', { name: 'Freeze' })).toBeNull();
});

test('during a freeze, the results of teams are shown only on request', async () => {
  await openLesson('results/report', { frozen: true, freeze_at: at(-HOUR) });
  expect(screen.queryByText('Ada')).toBeNull();

  await press('Show the teams’ real results');
  expect(textOf(screen.getByRole('row', { name: /Ada/ }))).toMatch(/50%.*5 of 10.*right at first/);
});

test('runs are compared by the clues that they share', async () => {
  const other = { ...report, run: 2, run_name: '7b', clues: [clue('hard', { first: 3, later: 1 })] };
  server.on(REPORT, ({ params }) => (params.hunt === 'next' ? other : { ...report, other_runs: ['next'] }));
  await openLesson('results/report', {});

  expect(textOf(screen.getByRole('table', { name: 'Runs side by side' }))).toMatch(
    /Run 1 7b.*easy 100% – hard 50% 75%/,
  );
});
