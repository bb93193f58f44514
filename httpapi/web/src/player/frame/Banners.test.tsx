import { expect, test } from 'vitest';
import { advance, at, expectAccessible, MINUTE, problem, screen, server, textOf } from '../../testing';
import { backend, clue, conflict, openApp, phone, press, screenText, station } from '../../testing/player';

test('a hunt in the trash looks paused, and the session and a queued guess outlast the trash', async () => {
  await openApp('c#7KQ4-M9XD', { clues: [station('oak'), station('elm')] });
  await phone.setOnline(false);
  await press('Send code');

  backend.rejection = conflict('hunt_paused');
  await phone.setOnline(true);
  await openApp('');
  expect(screenText()).toMatch(/paused/i);
  await expectAccessible();

  backend.rejection = undefined;
  backend.willJudge('correct', { clue: 'oak' });
  await advance(MINUTE);
  expect(backend.guesses).toMatchObject([{ answer: '7KQ4-M9XD' }]);
  expect(screenText()).not.toMatch(/paused/i);
});

test('in a pause, the time runs on if the hunt’s end is the deadline', async () => {
  const end = at(30 * MINUTE);
  const clock = { state: 'paused', deadline: end, remaining: '30m0s' } as const;
  await openApp('', { hunt: { state: 'paused', ends_at: end }, team: { clock }, clues: [clue('gate')] });

  await advance(10 * MINUTE);

  expect(textOf(screen.getByRole('timer'))).toMatch(/^19:5\d left$/);
  expect(screenText()).toContain('The hunt still ends at');
});

test('in a pause, a team’s own limit stands still until the hunt’s end is nearer', async () => {
  const clock = { state: 'paused', deadline: at(20 * MINUTE), remaining: '20m0s' } as const;
  await openApp('', { hunt: { state: 'paused', ends_at: at(30 * MINUTE) }, team: { clock }, clues: [clue('gate')] });

  await advance(5 * MINUTE);
  expect(textOf(screen.getByRole('timer'))).toBe('20:00 paused');
  await advance(10 * MINUTE);
  expect(textOf(screen.getByRole('timer'))).toMatch(/^14:5\d left$/);
});

test('a hunt without a leaderboard has no such screen', async () => {
  await openApp('leaderboard', { hunt: { occasion: 'lesson', leaderboard: 'none' }, clues: [clue('gate')] });

  expect(screenText()).toContain('The gate');
});

test('the list of clues says what a team needs for a place', async () => {
  const late_penalty = { points: 2, per: '1m0s', max: '30m0s' };
  const clock = { start: 'hunt', limit: '1h0m0s', late_penalty } as const;

  await openApp('', { hunt: { place_requires: 'finish', clock }, clues: [clue('tree')] });

  expect(screenText()).toContain('only if it reaches the finish. A team that is more than 30 min late');
});

test('the app follows a reset and a deletion of its team', async () => {
  const guesses = () => screen.queryByRole('list', { name: 'Your team’s guesses' });
  const registered = backend.timeline;
  const timeline = backend.timelineWith({ type: 'submission', clue: 'word', answer: 'coral', verdict: 'incorrect' });
  await openApp('clues/word', { clues: [clue('word')], timeline });
  expect(guesses()).toHaveTextContent('coral');

  backend.timeline = registered;
  await backend.change({ timeline: backend.timelineWith({ type: 'reset' }) });
  expect(screenText()).toContain('The organizers reset your team');
  expect(guesses()).toBeNull();
  await expectAccessible();

  backend.endSession();
  await advance(MINUTE);
  expect(screenText()).toContain('or removed the team');
  await expectAccessible();
});

test('a player whose team a restore has lost can register again, although the hunt had ended', async () => {
  await openApp('', { hunt: { state: 'closed', registration: 'open' } });

  const restored = { ...backend.hunt, state: 'open', version: backend.hunt.version + 1 } as const;
  server.on('GET /v1/hunts/{hunt}', ({ credentials }) =>
    credentials === 'omit' ? restored : problem(404, 'not_found'),
  );
  backend.endSession();
  await advance(MINUTE);

  expect(screenText()).toContain('or removed the team');
  expect(screenText()).not.toContain('has ended');
});

test('the timeline does not show the generated id of a deleted clue', async () => {
  const timeline = backend.timelineWith({ type: 'submission', clue: 'row-0a1b2c3d', verdict: 'correct', points: 1 });

  await openApp('team', { clues: [clue('word')], timeline });

  expect(screenText()).toContain('Solved “Removed clue”');
});
