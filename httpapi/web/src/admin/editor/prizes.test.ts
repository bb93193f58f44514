import { expect, test } from 'vitest';
import { byClue, byRank, rangeOf, rankOf, withRegistration } from './prizes';

const clues = [{ id: 'a' }, { id: 'b' }];

test('a prize keeps only the settings of its way to win', () => {
  const ranked = { id: 'p', rank: [1, 3], division: 'd' };
  expect(byClue(ranked, { clues })).toEqual({ id: 'p', clue: 'b', count: 1 });
  const limited = byClue(ranked, { clues, registration: 'visitors' });
  expect(limited.per_address).toBe(5);
  expect(byRank(limited)).toEqual({ id: 'p', rank: 1 });
});

test('opening the registration limits the prizes of clues', () => {
  const prizes = [{ rank: 1 }, { clue: 'a' }, { clue: 'b', per_address: 9 }];
  expect(withRegistration({ prizes }, 'open').prizes).toEqual([prizes[0], { clue: 'a', per_address: 5 }, prizes[2]]);
  expect(withRegistration({ prizes, registration: 'open' }, 'visitors').prizes).toBe(prizes);
});

test.each([[1], [[2, 3]]])('the rank %j is the same after its two fields', (rank) => {
  expect(rankOf(...rangeOf(rank))).toEqual(rank);
});
