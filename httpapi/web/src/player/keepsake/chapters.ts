import type { Clue, TeamEvent } from '../data';
import { reviews } from '../guess/reviews';

export interface Chapter {
  clue: Clue;
  /** The photos, videos and free texts that count or await review. */
  sent: TeamEvent[];
}

/** Returns the clues that have a part of the story or something that the team made, in the order of its play. */
export function chaptersOf(clues: Clue[], timeline: TeamEvent[]): Chapter[] {
  const reviewed = reviews(timeline);
  const kept = timeline.filter(
    ({ type, seq, form, media, verdict = '' }) =>
      type === 'submission' &&
      (media || form === 'text') &&
      ['pending', 'correct', 'partial'].includes(verdict) &&
      (reviewed.get(seq)?.outcome ?? 'accepted') === 'accepted',
  );
  const time = ({ clue, sent }: Chapter) => Date.parse(sent[0]?.at ?? clue.solved_at ?? clue.unlocked_at ?? '');
  return clues
    .map((clue) => ({ clue, sent: kept.filter((event) => event.clue === clue.id) }))
    .filter(({ clue, sent }) => clue.after || sent.length > 0)
    .sort((a, b) => time(a) - time(b));
}
