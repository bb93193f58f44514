import { isOpen } from '../clues/summary';
import type { Clue, Guess } from '../data';

/** What has to happen before a guess is sent. */
export interface Needs {
  /** optional: the guess is sent without a position if none can be found. */
  position: 'none' | 'optional' | 'required';
  maxAccuracy?: number;
  /** The guess can only solve the finish clue, so the player is asked first. */
  confirmation: boolean;
}

/**
 * Decides what a guess needs. A code without a clue may be for any open clue that takes codes; the origin is the clue
 * on whose screen it was scanned.
 */
export function needsOf(guess: Guess, clues: Clue[], origin?: string): Needs {
  const id = guess.clue ?? origin;
  const targets = clues.filter((clue) => (id ? clue.id === id : isOpen(clue) && clue.kinds.includes('code')));
  const checkIn = guess.answer === undefined && !guess.photo;
  const located = targets.filter((clue) => checkIn || clue.location?.required_within_m);
  const limits = located.flatMap((clue) => clue.max_accuracy_m ?? []);
  return {
    position: located.length === 0 ? 'none' : located.length < targets.length ? 'optional' : 'required',
    maxAccuracy: limits.length > 0 ? Math.max(...limits) : undefined,
    confirmation: targets.length > 0 && targets.every((clue) => clue.finish && !clue.arrive),
  };
}
