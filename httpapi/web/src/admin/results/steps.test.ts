import { expect, test } from 'vitest';
import { pageStart, stepsOf } from './steps';

test('places are revealed from last to first, and tied teams together', () => {
  const rows = [1, 2, 2, 4].map((rank, i) => ({ rank, team: 'abcd'[i] }));
  expect(stepsOf(rows).map((step) => step.map(({ team }) => team).join(''))).toEqual(['d', 'bc', 'a']);
  expect(stepsOf([])).toEqual([]);
});

test('the page holds the place that was revealed last', () => {
  expect([0, 1, 3, 4, 13, 14, 23].map((revealed) => pageStart(23, revealed, 10))).toEqual([20, 20, 20, 10, 10, 0, 0]);
  expect(pageStart(0, 0, 10)).toBe(0);
});
