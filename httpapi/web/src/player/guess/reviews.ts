/** What became of the team's photos. A submission keeps its first verdict, and a review is a later decision or adjustment. */

import type { TeamEvent } from '../data';

export interface Review {
  /** replaced: a later guess made the review unnecessary. */
  outcome: 'accepted' | 'declined' | 'replaced' | 'withdrawn';
  /** The event that decided the outcome. */
  by: TeamEvent;
}

/** Returns the reviews of photos by the seq of their submission. A photo without one still has its first verdict. */
export function reviews(timeline: TeamEvent[]): Map<number, Review> {
  const undone = new Set(timeline.filter(({ type }) => type === 'undo').map(({ adjustment }) => adjustment));
  const result = new Map<number, Review>();
  // By clue, the photos that count or await review.
  const standing = new Map<string | undefined, TeamEvent[]>();
  for (const event of timeline) {
    const { type, clue, verdict = '', kind, media, form } = event;
    const photos = standing.get(clue) ?? [];
    const waiting = photos.filter((photo) => photo.verdict === 'pending' && !result.has(photo.seq));
    const decide = (which: TeamEvent[], outcome: Review['outcome']) =>
      which.forEach(({ seq }) => result.set(seq, { outcome, by: event }));

    if (type === 'submission' && ['pending', 'correct', 'partial'].includes(verdict)) {
      const replaced = verdict === 'partial' ? [] : waiting;
      decide(replaced, 'replaced');
      standing.set(clue, [...photos.filter((photo) => !replaced.includes(photo)), ...(media || form ? [event] : [])]);
    } else if (type === 'photo_withdrawn') {
      const photo = timeline.filter(({ type, item }) => type === 'submission' && item && item === event.item);
      standing.set(
        clue,
        photos.filter((other) => !photo.includes(other)),
      );
      decide(photo, 'withdrawn');
    } else if (type.startsWith('photo_')) {
      const photo = timeline.filter((other) => other.type === 'submission' && other.item === event.item);
      const others = photos.filter((other) => !photo.includes(other));
      standing.set(clue, type === 'photo_rejected' ? others : [...others, ...photo]);
      if (type === 'photo_reopened') photo.forEach(({ seq }) => result.delete(seq));
      else decide(photo, type === 'photo_accepted' ? 'accepted' : 'declined');
    } else if (type === 'adjustment' && !undone.has(event.adjustment)) {
      if (kind === 'solve') decide(waiting, 'accepted');
      if (kind === 'unsolve') {
        decide(photos, 'declined');
        standing.delete(clue);
      }
    }
  }
  return result;
}

/** Returns the event that declined the team's latest photo for a clue, if one did. */
export function declinedBy(timeline: TeamEvent[], clue?: string): TeamEvent | undefined {
  const photo = timeline.findLast(
    (event) =>
      event.type === 'submission' &&
      event.clue === clue &&
      (event.media || event.form) &&
      event.verdict !== 'duplicate',
  );
  const review = photo && reviews(timeline).get(photo.seq);
  return review?.outcome === 'declined' ? review.by : undefined;
}

/** Returns all that an accepted photo has earned. One that counted at once had its points before the decision. */
export function earnedBy(timeline: TeamEvent[], decision: TeamEvent): number {
  const events = decision.item ? timeline.filter(({ item }) => item === decision.item) : [decision];
  return events.reduce((sum, { points = 0 }) => sum + points, 0);
}
