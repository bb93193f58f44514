import { useState } from 'preact/compat';
import { divisionOf } from '../data/divisions';
import { hasScored } from '../data/standing';
import { useStandings } from './data';
import { usePlay } from './usePlay';

/** Only a team's row has its ranked times, so a team with at most this rank reads that many rows. */
const MAX_ROWS = 100;

/** Reads the team's result in its division. It has no rank if no other team has scored, or while results are `held`. */
export function useResult() {
  const { hunt, team } = usePlay();
  const division = divisionOf(hunt, team.division);
  const [size, setSize] = useState(1);
  const { data, asOf } = useStandings({ division: division?.id, size });

  // The rank of a frozen leaderboard is not the team's result.
  const held = hunt.frozen || data?.frozen;
  const shown = held ? undefined : data;
  const rank = division ? shown?.division_rank : shown?.rank;
  const row = shown?.rows.find((row) => row.team === team.id);

  // The leader needs the rows below its own, to learn whether any other team has played.
  const needsRows = !row || shown?.truncated;
  if (rank && rank <= MAX_ROWS && needsRows && size < MAX_ROWS) setSize(MAX_ROWS);

  // The only team of a division still wins that division.
  const hasOtherDivisions = !!division && shown?.divisions?.some((id) => id !== division.id);
  const hasRivals = rank !== 1 || hasOtherDivisions || shown?.rows.some((other) => other !== row && hasScored(other));
  return { rank: hasRivals ? rank : undefined, row, held, asOf };
}
