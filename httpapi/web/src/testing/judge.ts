/** Plays hunts with the server's own parser, matcher and rules, which the Go program in judge/ runs. */

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { JsonObject } from '../admin/editor/json';
import type { Point } from '../admin/editor/places';

/** What a player does for a clue. */
export interface Move {
  scan?: string;
  answer?: string;
  position?: Point;
}

export interface Play {
  /** A saved hunt. */
  document: JsonObject;
  /** By the id of the clue. */
  moves: Record<string, Move>;
}

export interface Outcome {
  /** Why the server would not store or run the hunt. */
  error?: string;
  unsolved: string[];
  /** The task of each clue as phones show it, by language. */
  tasks: Record<string, Record<string, string>>;
}

/** The milliseconds that a test may take, because the first one compiles the program. */
export const JUDGE_TIMEOUT = 600_000;

/** Returns each play with its outcome. The program is slow to start, so a test passes all of its plays at once. */
export function judged<P extends Play>(plays: P[]): (P & Outcome)[] {
  const input = JSON.stringify(plays.map(({ document, moves }) => ({ document, moves })));
  const options = { cwd: join(import.meta.dirname, '../..'), input, encoding: 'utf8', maxBuffer: Infinity } as const;
  const outcomes: Outcome[] = JSON.parse(execFileSync('go', ['run', './judge'], options));
  return plays.map((play, i) => ({ ...play, ...outcomes[i]! }));
}
