import type { Row } from '../data/model';
import { hasScored } from '../data/standing';

export const PAGE_SIZE = 10;

type Result = Pick<Row, 'score' | 'solves'>;

/**
 * Returns how many pages turn by themselves. Once a team has scored, the cycle ends with the last one that has, so that
 * the leaders do not make way for a page of teams that never came.
 */
export function pagesInCycle(rows: Result[]): number {
  return Math.ceil((rows.findLastIndex(hasScored) + 1 || rows.length) / PAGE_SIZE);
}
