/** The order in which a reveal shows the places. */

/** Returns the rows grouped by rank, from last to first. Tied teams are revealed together. */
export function stepsOf<T extends { rank: number }>(rows: T[]): T[][] {
  const steps: T[][] = [];
  for (const row of rows) {
    if (steps[0]?.[0]?.rank === row.rank) steps[0].push(row);
    else steps.unshift([row]);
  }
  return steps;
}

/**
 * Returns the index of the first row of the page to show. Pages are aligned to the top, so that the last one is the top
 * places. The page is that of the row that was revealed last, or of the last row at the start.
 */
export function pageStart(total: number, revealed: number, size: number): number {
  return Math.floor(Math.max(0, total - Math.max(revealed, 1)) / size) * size;
}

/** Returns the next or the previous step. Step 0 is the opening, which `begin` follows. */
export function move(step: number, by: number, begin: number, last: number): number {
  if (by > 0) return Math.min(Math.max(step + 1, begin), last);
  return step > begin ? step - 1 : 0;
}
