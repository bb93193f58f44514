/** An import marks each clue that it is not sure of with the field `review`, until the organizer has looked at it. */

import { itemsOf } from './items';
import { asList, asObject, asText, equal, type JsonObject } from './json';
import { formatPoint, pinOf, planPointOf, pointsOf } from './places';

/** The fields whose change corrects a clue, by the reason for its mark. A new title, for example, corrects nothing. */
const CORRECTED_BY: Record<string, string[] | undefined> = {
  unclear: ['prompt', 'answers', 'choices'],
  no_answer: ['answers'],
  guessed_answer: ['answers', 'choices'],
  answer_shown: ['prompt', 'answers'],
};

export const cluesToReview = (document: JsonObject) => itemsOf(document, 'clues').filter((clue) => clue.review);

/**
 * Reports whether players have no way to answer a clue. An import leaves a row without an answer to staff, and marks it.
 * Without a mark, the organizer has chosen that staff award the clue.
 */
export function lacksAnswer({ review, answers }: JsonObject): boolean {
  return !!review && asList(answers).every((answer) => asObject(answer).kind === 'staff');
}

/** Reports whether a reason for a mark is about the clue's place, which only a map can show. */
export const isAboutPlace = (reason: unknown) => reason === 'no_place' || reason === 'guessed_place';

/** Reports whether the pin of a clue may be wrong. One that the organizer has put on a plan is not. */
export const hasGuessedPin = (clue: JsonObject) => isAboutPlace(clue.review) && !planPointOf(clue);

/** Reports whether a clue is a stop that has a code in place of the check-in for which it lacks coordinates. */
export function awaitsCheckIn({ review, answers }: JsonObject): boolean {
  return review === 'no_place' && asList(answers).every((answer) => asObject(answer).kind === 'code');
}

/** Gives a stop the answers that an import with its coordinates gives. A walk needs no sheet besides the check-in. */
function withCheckIn(document: JsonObject, clue: JsonObject): JsonObject {
  const point = pointsOf(clue)[0];
  if (!point) return clue;

  const codes = asList(clue.answers).filter((code) => document.occasion !== 'walk' || asObject(code).station);
  return { ...clue, answers: [{ kind: 'geo', ...point }, ...codes] };
}

function isCorrection(before: JsonObject, after: JsonObject): boolean {
  if (lacksAnswer(after)) return false;
  if (isAboutPlace(after.review)) return formatPoint(pinOf(before)) !== formatPoint(pinOf(after));
  return !!CORRECTED_BY[asText(after.review)]?.some((field) => !equal(before[field], after[field]));
}

/**
 * Returns the edited version of a clue, without its mark if the edit is a correction. A stop gets its check-in here,
 * so that it does not matter whether its coordinates were tapped, typed, or follow from aligning a plan.
 */
export function withoutSettledReview(document: JsonObject, before: JsonObject, after: JsonObject): JsonObject {
  if (after.review && !isCorrection(before, after)) return after;

  const settled = after.review ? { ...after, review: undefined } : after;
  return awaitsCheckIn({ ...after, review: before.review }) ? withCheckIn(document, settled) : settled;
}
