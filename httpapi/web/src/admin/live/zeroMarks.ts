/** The answers that a teacher has marked with 0. The progress report has them as solved or open, so the inbox is read. */

import { useMemo } from 'preact/compat';
import { api, body, useHunt, useQuery } from '../data';
import { usesOpenAnswers, usesPhotos } from '../data/uses';
import type { Item } from '../inbox/items';
import type { ClueProgress, TeamProgress } from './cells';

async function readDecided(hunt: string): Promise<Item[]> {
  const items: Item[] = [];
  let page_token: string | undefined;
  do {
    const query = { state: 'closed', kind: 'photo', page_size: 1000, page_token } as const;
    const page = await body(api.GET('/v1/hunts/{hunt}/inbox', { params: { path: { hunt }, query } }));
    items.push(...page.inbox);
    page_token = page.next_page_token;
  } while (page_token);
  return items;
}

/** Returns the state that the progress report gives to the clue of an item, if the item has got 0 points for good. */
function stateAfterZero({ state, decision }: Item, isTest: boolean): ClueProgress['state'] | undefined {
  if (state === 'accepted' && decision?.out_of && !decision.points) return 'solved';
  return state === 'rejected' && isTest ? 'open' : undefined;
}

/** Returns a function that flags those clues of a pupil. Other hunts have too many items to read, and get no flags. */
export function useZeroMarks(): (team: TeamProgress) => TeamProgress {
  const { id, occasion, verdicts, document } = useHunt();
  const isMarked = occasion === 'lesson' && (usesOpenAnswers(document) || usesPhotos(document));
  const { data } = useQuery(`${id} ${isMarked}`, async () => (isMarked ? readDecided(id) : []), {
    on: ['inbox'],
    spacing: 2000,
  });

  return useMemo(() => {
    const zeros = new Set<string>();
    for (const item of data ?? []) {
      const state = stateAfterZero(item, verdicts === 'after_end');
      if (state) zeros.add(`${item.team} ${item.clue} ${state}`);
    }
    return (row) => {
      const isZero = ({ clue, state }: ClueProgress) => zeros.has(`${row.team} ${clue} ${state}`);
      const flag = (cell: ClueProgress) => (isZero(cell) ? { ...cell, open_for: undefined, zero: true } : cell);
      return row.clues.some(isZero) ? { ...row, clues: row.clues.map(flag) } : row;
    };
  }, [data, verdicts]);
}
