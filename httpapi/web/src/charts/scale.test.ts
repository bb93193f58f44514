import { expect, test } from 'vitest';
import { assignSlots, spread, ticks, timeTicks } from './scale';

test.each([
  [0, 0, [0, 1]],
  [0, 3, [0, 1, 2, 3]],
  [0, 310, [0, 100, 200, 300, 400]],
  [-15, 70, [-20, 0, 20, 40, 60, 80]],
])('ticks from %i to %i', (low, high, want) => expect(ticks(low, high, 5)).toEqual(want));

test('time ticks are round local times', () => {
  const at = (hour: number, minute: number) => new Date(2030, 0, 1, hour, minute).getTime();
  expect(timeTicks(at(9, 7), at(10, 50), 4)).toEqual([at(9, 30), at(10, 0), at(10, 30)]);
});

test('labels are moved apart, within the limit', () => {
  expect(spread([0, 0, 50, 100, 100], 10, 100)).toEqual([0, 10, 50, 90, 100]);
});

test('a team keeps its color, and a new team takes a free one', () => {
  const before = assignSlots(['a', 'b', 'c'], new Map());
  expect(Object.fromEntries(assignSlots(['d', 'c', 'a'], before))).toEqual({ a: 0, c: 2, d: 1 });
});
