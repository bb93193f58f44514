import { Check, Contrast, Hourglass, Lock, Minus, RotateCw, SkipForward, X } from 'lucide-preact';
import type { Schemas } from '../data';

type Clue = Schemas['ReportClue'];
export type Outcome = Schemas['ReportCell']['outcome'];

export const icons = {
  first: Check,
  later: RotateCw,
  partial: Contrast,
  wrong: X,
  skipped: SkipForward,
  pending: Hourglass,
  unanswered: Minus,
  unreached: Lock,
} satisfies Record<Outcome, unknown>;

export const OUTCOMES = Object.keys(icons) as Outcome[];

/** A team that never got the task, or that waits for a judge, says nothing about how hard a clue is. */
const decided = (clue: Clue) => clue.teams - clue.unreached - clue.pending;

/** Returns the share of the teams that were right at first, or undefined if no team has had the chance. */
export const rightAtFirst = (clue: Clue) => (decided(clue) > 0 ? clue.first / decided(clue) : undefined);

/**
 * Sorts by the number of teams that tried a clue and were not right at first. A share would mislead when the bell ends
 * a quiz: the last question, which one pupil had just opened, would precede the question that most of the class failed.
 */
export function hardestFirst(clues: Clue[]): Clue[] {
  const failed = (clue: Clue) => clue.wrong + clue.skipped;
  const missed = (clue: Clue) => failed(clue) + clue.later + clue.partial;
  const played = clues.filter((clue) => decided(clue) > 0);
  played.sort((a, b) => missed(b) - missed(a) || failed(b) - failed(a) || rightAtFirst(a)! - rightAtFirst(b)!);
  return [...played, ...clues.filter((clue) => decided(clue) === 0)];
}
