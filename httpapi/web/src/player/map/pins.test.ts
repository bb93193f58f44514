import { expect, test } from 'vitest';
import type { Clue } from '../data';
import { isAt, pinsOf } from './pins';

const location = { show: 'exact', lat: 47, lon: 8, radius_m: 25 };
const clue = (fields = {}) => ({ id: 'a', state: 'open', kinds: ['geo'], location, ...fields }) as Clue;

test('a clue that unlocks later gets the next number', () => {
  const clues = [clue({ id: 'late', unlocked_at: '2030-01-02T00:00:00Z' }), clue({ location: undefined }), clue()];
  expect(pinsOf(clues, false).map(({ clue, number }) => `${number} ${clue.id}`)).toEqual(['1 a', '2 late']);
});

test('a place is reached by an accurate fix within all of its radii', () => {
  const fix = { lat: 47.0002, lon: 8, accuracy_m: 10 }; // 22 m away
  expect(isAt(clue(), fix)).toBe(true);
  expect(isAt(clue(), { ...fix, lat: 47.00023 })).toBe(false);
  expect(isAt(clue(), { ...fix, accuracy_m: 80 })).toBe(false);
  expect(isAt(clue({ location: { ...location, required_within_m: 15 } }), fix)).toBe(false);
});
