import { expect, test } from 'vitest';
import { at, expectAccessible, MINUTE, screen, textOf } from '../../testing';
import { backend, clue, follow, openApp, row, screenText } from '../../testing/player';

test('the keepsake has the story, and its certificate gets the place at the reveal', async () => {
  await openApp('', {
    hunt: { state: 'closed', frozen: true },
    team: { score: 10, solves: 1, finished_at: at(-MINUTE), clock: { state: 'finished' } },
    clues: [clue('pier', { state: 'solved', solved_at: at(-MINUTE), after: 'A boat is waiting.' })],
    ending: 'All is well.',
    standings: {
      rank: 1,
      rows: [row('Otters', { rank: 1, score: 10, solves: 1 }), row('Owls', { rank: 2, score: 5, solves: 1 })],
    },
  });
  const certificate = () => textOf(screen.getByRole('region', { name: 'Certificate' }));

  await follow('Open your keepsake');
  expect(textOf(screen.getByRole('article'))).toMatch(/A boat is waiting.*All is well/);
  expect(certificate()).not.toContain('1st place');
  await expectAccessible();

  await backend.change({ hunt: { frozen: false } });
  expect(certificate()).toContain('1st place');
});

test('the only team that has played gets no place, in its results or on its certificate', async () => {
  await openApp('', {
    hunt: { state: 'closed' },
    team: { score: 10, solves: 1, finished_at: at(-MINUTE), clock: { state: 'finished' } },
    standings: { rank: 1, rows: [row('Otters', { rank: 1, score: 10, solves: 1 }), row('Owls', { rank: 2 })] },
  });
  expect(screenText()).toContain('You made it!');
  expect(screenText()).not.toContain('1st place');

  await follow('Open your keepsake');
  expect(screen.getByRole('region', { name: 'Certificate' })).not.toHaveTextContent('1st place');
});
