import { editor as editorText } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { Link } from '../../ui/router';
import type { Hunt } from '../data';
import { idOf } from './items';
import type { JsonObject } from './json';
import { cluesToReview } from './review';

const words = editorText.review;

/** Returns the clues whose marks keep a hunt from opening. The server says which they are. */
const unconfirmedClues = ({ document }: Hunt) =>
  cluesToReview((document ?? {}) as JsonObject).filter((clue) => clue.unconfirmed);

export const cannotStart = (hunt: Hunt) => hunt.state === 'draft' && unconfirmedClues(hunt).length > 0;

/** Says that marked clues prevent the start, and leads to the first. */
export function ReviewNotice({ hunt }: { hunt: Hunt }) {
  const clues = unconfirmedClues(hunt);
  if (clues.length === 0) return null;

  return (
    <Callout tone="bad">
      {words.banner({ n: clues.length })} <Link to={`h/${hunt.id}/build?clue=${idOf(clues[0]!)}`}>{words.show}</Link>
    </Callout>
  );
}
