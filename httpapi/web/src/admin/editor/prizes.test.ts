import { expect, test } from 'vitest';
import { byClue, byStaff, withRegistration } from './prizes';

const clues = [{ id: 'a' }, { id: 'b' }];

test('a prize keeps only the settings of its way to win', () => {
  const prize = { id: 'p', count: 3 };
  expect(byClue(prize, { clues })).toEqual({ ...prize, clue: 'b' });
  const limited = byClue(prize, { clues, registration: 'visitors' });
  expect(limited.per_address).toBe(5);
  expect(byStaff(limited)).toEqual(prize);
});

test('opening the registration limits the prizes of clues', () => {
  const prizes = [{ count: 1 }, { clue: 'a' }, { clue: 'b', per_address: 9 }];
  expect(withRegistration({ prizes }, 'open').prizes).toEqual([prizes[0], { clue: 'a', per_address: 5 }, prizes[2]]);
  expect(withRegistration({ prizes, registration: 'open' }, 'visitors').prizes).toBe(prizes);
});
