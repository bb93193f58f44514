import { expect, test } from 'vitest';
import { expectAccessible, screen, textOf } from '../../testing';
import { answer, backend, clue, follow, openApp, screenText } from '../../testing/player';

const heap = clue('heap', { points: 500, first_solves: [30, 20] });

const card = () => textOf(screen.getByRole('link', { name: /^The heap/ }));
const statusBar = () => textOf(document.querySelector('header.bar')!);

test('the value of a solved clue and the score fall when other teams solve the clue', async () => {
  await openApp('', { hunt: { dynamic: true }, clues: [heap, clue('rsa')] });
  expect(card()).toContain('+30 for the next solve');

  await follow(/^The heap/);
  backend.willJudge('correct', {}, () => ({
    team: { score: 530 },
    clues: backend.cluesWith('heap', { solved: 1, bonus: 30 }),
  }));
  await answer('tcache');
  expect(statusBar()).toContain('Score 530');

  await backend.change({ team: { score: 430 }, clues: backend.cluesWith('heap', { solved: 2, value: 400 }) });
  expect(statusBar()).toContain('Score 430');
  expect(screenText()).toContain('It started at 500 points.');
  await expectAccessible();
});

test('the list says that values are frozen, until the reveal', async () => {
  const solved = { ...heap, state: 'solved', solved: 2, value: 400, bonus: 30 } as const;
  await openApp('', { hunt: { dynamic: true, frozen: true }, team: { score: 430 }, clues: [solved, clue('rsa')] });
  expect(screenText()).toContain('The leaderboard is frozen');
  expect(card()).toMatch(/2 solves \+30 bonus/);
  await expectAccessible();

  await backend.change({ hunt: { frozen: false }, team: { score: 330 } });

  expect(statusBar()).toContain('Score 330');
  expect(screenText()).not.toContain('The leaderboard is frozen');
});

test('the progress counts the clues of a fixed order that are still locked', async () => {
  const clues = [clue('hall', { state: 'solved' }), clue('fountain')];

  await openApp('', { hunt: { ordered_clues: 4 }, clues });

  expect(screenText()).toContain('1 of 4 solved');
  await expectAccessible();
});
