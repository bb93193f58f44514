import { expect, test } from 'vitest';
import { byClue, byStaff } from './prizes';

const clues = [{ id: 'a' }, { id: 'b' }];

test('a prize keeps only the settings of its way to win', () => {
  const prize = { id: 'p', count: 3 };
  expect(byClue(prize, { clues })).toEqual({ ...prize, clue: 'b' });
  expect(byStaff({ ...prize, clue: 'b', per_address: 9 })).toEqual(prize);
});
