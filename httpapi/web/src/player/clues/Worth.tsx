/** What a clue is worth to the team. The server sends only the terms of points that fall with time. */

import type { ReactNode } from 'preact/compat';
import { parseDuration } from '../../data/time';
import { useNow, type Clue } from '../data';
import { usePlay } from '../usePlay';
import { isMissed } from './summary';

/** How often falling points are shown anew. In a quiz, they may lose dozens in a second. */
const FALLING_INTERVAL_MS = 250;

interface Props {
  clue: Clue;
  children: (points: number) => ReactNode;
}

/** Renders its children with the clue's current worth, which is 0 once it is missed. Only a falling clue has a timer. */
export function Worth({ clue, children }: Props) {
  if (isMissed(clue, usePlay().phase === 'ended')) return children(0);
  return clue.time_decay?.counts_from ? <Falling clue={clue}>{children}</Falling> : children(clue.value);
}

function Falling({ clue, children }: Props) {
  const { after, over, to, counts_from } = clue.time_decay!;
  const precision = parseDuration(usePlay().hunt.time_precision) || 1;
  const elapsed = useNow(FALLING_INTERVAL_MS) - Date.parse(counts_from!);

  // This is TimeDecay.Worth of fsm/game/rules.
  const duration = parseDuration(over);
  const counted = Math.floor(elapsed / precision) * precision;
  const fallen = Math.min(Math.max(counted - parseDuration(after), 0), duration);
  return children(to + Math.round(((clue.points - to) * (duration - fallen)) / duration));
}
