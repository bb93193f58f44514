import { format } from '../../i18n';
import './results.css';

/** A rank on a stone, which is gold, silver or bronze for the first three. */
export function Place({ rank }: { rank: number }) {
  return (
    <span className="stone rank-stone numeric tone-neutral" data-rank={rank}>
      {format.number(rank)}
    </span>
  );
}
