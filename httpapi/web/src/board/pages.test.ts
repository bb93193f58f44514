import { expect, test } from 'vitest';
import { pagesInCycle } from './pages';

test.each([
  { scored: 0, pages: 3 },
  { scored: 3, pages: 1 },
  { scored: 11, pages: 2 },
])('if $scored of 25 teams have scored, $pages pages turn', ({ scored, pages }) => {
  const rows = Array.from({ length: 25 }, (_, i) => ({ score: 0, solves: Number(i < scored) }));
  expect(pagesInCycle(rows)).toBe(pages);
});
