import { expect, test } from 'vitest';
import { hardestFirst } from './outcomes';

test('the question at which the time ran out is not the hardest', () => {
  const none = { first: 0, later: 0, partial: 0, wrong: 0, skipped: 0, pending: 0, unanswered: 0, unreached: 0 };
  const clues = [
    { clue: 'last', unanswered: 1, unreached: 24 },
    { clue: 'tricky', first: 3, later: 22 },
    { clue: 'failed', first: 3, wrong: 22 },
  ].map((counts) => ({ teams: 25, wrong_answers: [], ...none, ...counts }));

  expect(hardestFirst(clues).map(({ clue }) => clue)).toEqual(['failed', 'tricky', 'last']);
});
