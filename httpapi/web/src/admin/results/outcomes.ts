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

/** Sorts by the share that was right at first, and then by the share that was right in the end. */
export function hardestFirst(clues: Clue[]): Clue[] {
  const rightLater = (clue: Clue) => (clue.later + clue.partial / 2) / decided(clue);
  const played = clues.filter((clue) => decided(clue) > 0);
  played.sort((a, b) => rightAtFirst(a)! - rightAtFirst(b)! || rightLater(a) - rightLater(b) || b.wrong - a.wrong);
  return [...played, ...clues.filter((clue) => decided(clue) === 0)];
}
