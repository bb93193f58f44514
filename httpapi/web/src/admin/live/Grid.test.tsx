import { expect, test } from 'vitest';
import { at, dialog, example, screen, server, user, within } from '../../testing';
import { allowLivePage, oldTown, openConsole } from '../../testing/console';
import type { ClueProgress } from './cells';

const PROGRESS = 'GET /v1/hunts/{hunt}/progress';

test('a row follows its team’s solves, and a photo that waits leads to the inbox', async () => {
  const clues = ['pond', 'statue'].map((id) => ({ id, title: `The ${id}`, answers: ['x'] }));
  server.on('GET /v1/hunts/{hunt}/submissions', { submissions: [] });
  allowLivePage();
  await openConsole('h/old-town/live', { hunt: oldTown({}, { clues }) });

  const played: ClueProgress[] = [
    { clue: 'pond', state: 'solved', unlocked_at: at(0) },
    { clue: 'statue', state: 'pending', unlocked_at: at(0) },
  ];
  const owls = { ...example(PROGRESS).progress[0]!, name: 'Owls', clues: played };
  server.on(PROGRESS, example(PROGRESS, { progress: [owls] }));
  await server.emit('submission', { team: owls.team });

  const row = within(screen.getByRole('row', { name: /Owls/ }));
  expect(row.getByRole('button', { name: 'The pond: Solved' })).toBeVisible();
  await user.click(row.getByRole('button', { name: 'The statue: Being judged' }));
  expect(dialog().getByRole('link', { name: 'Judge the photo' })).toHaveAttribute('href', '/admin/h/old-town/inbox');
});

test('the grid shows which marked answers have got 0 for good', async () => {
  const clues = ['ant', 'bee', 'cat'].map((id) => ({ id, title: `The ${id}`, answers: [{ kind: 'open' as const }] }));
  const played: ClueProgress[] = [
    { clue: 'ant', state: 'solved', zero_mark: true, unlocked_at: at(0) },
    { clue: 'bee', state: 'solved', unlocked_at: at(0) },
    { clue: 'cat', state: 'open', zero_mark: true, unlocked_at: at(0) },
  ];
  const cleo = { ...example(PROGRESS).progress[0]!, name: 'Cleo', clues: played };
  allowLivePage();
  server.on(PROGRESS, example(PROGRESS, { progress: [cleo] }));
  await openConsole('h/old-town/live', { hunt: oldTown({}, { clues }) });

  const row = within(screen.getByRole('row', { name: /Cleo/ }));
  for (const name of ['The ant: Wrong', 'The bee: Solved', 'The cat: Wrong']) {
    expect(row.getByRole('button', { name })).toBeVisible();
  }
});
