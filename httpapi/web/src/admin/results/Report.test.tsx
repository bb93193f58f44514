import { expect, test, vi } from 'vitest';
import {
  at,
  example,
  expectAccessible,
  held,
  HOUR,
  problem,
  screen,
  server,
  settle,
  textOf,
  user,
} from '../../testing';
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

const answers = [
  { answer: '8', teams: 2, credited: 2 },
  { answer: 'about 8', teams: 1, credited: 0, differs: true, near_miss: true },
  { answer: '8 arms', teams: 1, credited: 1, differs: true },
];
const toMark = { ...report, near_misses: 1, differing: 1, clues: [clue('easy', { first: 3, key: ['8'], answers })] };
const marksSent = () => server.bodies(REJUDGE).map(({ mark }) => mark);

test('the grades say how many answers need a look, and one press changes a mark in either direction', async () => {
  server.on(REPORT, toMark);
  server.on(REJUDGE, example(REJUDGE, { changes: [], done: true, next_page_token: undefined }));
  await openLesson('live', { state: 'closed' });

  await user.click(screen.getByRole('link', { name: /1 near miss to check.*1 answer counted although it differs/ }));
  await expectAccessible();
  await press('Show “8 arms” as the solution');
  await press('Wrong: “about 8”');
  await press('Right: “8 arms”');

  expect(screen.queryByRole('dialog')).toBeNull();
  expect(marksSent()).toEqual([
    { answer: '8 arms', right: true, solution: true },
    { answer: 'about 8', right: true },
    { answer: '8 arms', right: false },
  ]);
});

test('an answer that differs from the key only in its capital letters gets a mark of its own', async () => {
  const cobalt = { answer: 'Co', teams: 1, credited: 1, differs: true, match_case: true };
  server.on(REPORT, { ...report, clues: [clue('easy', { first: 1, key: ['CO'], answers: [cobalt] })] });
  server.on(REJUDGE, example(REJUDGE, { changes: [], done: true, next_page_token: undefined }));
  await openLesson('results/report', {});

  await press('Right: “Co”');

  expect(marksSent()).toEqual([{ answer: 'Co', right: false, match_case: true }]);
});

test.each(['inbox', 'progress'])('the grades follow a colleague’s marks at the event %s', async (event) => {
  await openLesson('results/report', {});
  const ada = () => textOf(screen.getByRole('row', { name: /Ada/ }));
  expect(ada()).toContain('50%');

  server.on(REPORT, { ...report, teams: [{ ...report.teams[0]!, score: 8, percent: 80 }] });
  await server.emit(event, { team: 'ada' });

  expect(ada()).toContain('80%');
});

test.each([
  ['is saved', true],
  ['fails', false],
])('a mark says that it is being saved, and a download waits until it %s', async (_, succeeds) => {
  const response = held<Schemas['Rejudge'] | Response>();
  server.on(REPORT, toMark);
  server.on(REJUDGE, () => response.promise);
  server.on('GET /v1/hunts/{hunt}/results', () => new Response('name,grade'));
  await openLesson('results/report', {});
  const download = vi.spyOn(HTMLAnchorElement.prototype, 'click').mockImplementation(() => {});

  await press('Wrong: “about 8”');
  await user.click(screen.getByRole('link', { name: 'Grades (CSV)' }));
  expect(screen.getByRole('button', { name: 'Saving…: “about 8”' })).toBeVisible();
  expect(screen.getByRole('link', { name: 'Grades (CSV)' })).toHaveAttribute('aria-busy');
  expect(download).not.toHaveBeenCalled();

  response.resolve(succeeds ? example(REJUDGE, { changes: [], done: true }) : problem(400, 'invalid'));
  await settle();
  expect(download).toHaveBeenCalledTimes(succeeds ? 1 : 0);
});

test('until an upgrade is finalized, a mark says why it must wait, in a teacher’s words', async () => {
  const detail = 'the field clues.marks needs feature level 6, but the cluster is at level 5';
  server.on(REPORT, toMark);
  server.on(REJUDGE, problem(409, 'conflict', { reason: 'upgrade_pending', detail }));
  await openLesson('results/report', {});

  await press('Right: “8 arms”');

  expect(screen.getByText(/works once the server’s upgrade is finalized/)).not.toHaveTextContent(/field|level/);
});

test('an answer that counts only for some pupils can be completed in either direction', async () => {
  const interrupted = [{ answer: 'ate', teams: 3, credited: 1, differs: true }];
  server.on(REPORT, { ...report, clues: [clue('easy', { first: 1, key: ['8'], answers: interrupted })] });
  server.on(REJUDGE, example(REJUDGE, { changes: [], done: true, next_page_token: undefined }));
  await openLesson('results/report', {});

  expect(screen.getByText('Counts only for 1')).toBeTruthy();
  expect(screen.getByRole('button', { name: 'Wrong: “ate”' })).toBeTruthy();
  await press('Right: “ate”');
  expect(marksSent()).toEqual([{ answer: 'ate', right: true }]);
});

test('the points of deleted questions have a column, so that a row adds up', async () => {
  server.on(REPORT, { ...report, teams: [{ ...report.teams[0]!, score: 7, deleted_points: 2 }] });
  await openLesson('results/report', { occasion: 'lesson' });

  expect(screen.getByRole('columnheader', { name: 'Deleted questions' })).toBeTruthy();
  expect(textOf(screen.getByRole('row', { name: /Ada/ }))).toMatch(/7 of 10.*5.*right at first.*2$/);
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
