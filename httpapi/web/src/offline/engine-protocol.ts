/** The messages between the page (engine.ts) and the engine's worker (engine-worker.ts). */

import type { Problem, Schemas, Submission, Team, TeamEvent } from '../data/model';

export type Action = {
  /** The idempotency key. */
  key: string;
  /** When it was made, in milliseconds on the server's clock. */
  at: number;
} & (
  | { guess: Schemas['NewSubmission']; upload?: 'photo' | 'video' }
  | { hint: Schemas['NewHint'] }
  | { skip: Schemas['NewSkip'] }
);

export interface Input {
  /** The data of the pack and of the checkpoint, in base64. */
  pack: string;
  checkpoint: string;
  /** In the order in which they are sent. */
  actions: Action[];
  now: number;
  /** Those of an earlier output. A code without a key costs a slow derivation. */
  codeKeys: Record<string, string>;
}

export interface Outcome {
  key: string;
  /** waits: only the server can judge it. contained: the checkpoint already has it. */
  state: 'judged' | 'rejected' | 'waits' | 'contained';
  submission?: Submission;
  hint?: Schemas['TakenHint'];
  skip?: Schemas['Skip'];
  problem?: Problem;
}

export interface ReadableFile {
  media: string;
  /** Its name in the pack. */
  name: string;
  type: string;
  key: string;
}

export interface Output {
  /** Without a rank or a join code. */
  team: Team;
  clues: Schemas['Clues'];
  timeline: TeamEvent[];
  /** One for each action. */
  outcomes: Outcome[];
  /** The number of clues that are unlocked, but cannot be shown without a connection. */
  withheld: number;
  files: ReadableFile[];
  codeKeys: Record<string, string>;
}

/**
 * build: the data is for another build of the engine. mismatch: the checkpoint belongs to another pack.
 * corrupt: the data is damaged. unavailable: the engine could not be loaded, or has stopped.
 */
export type Reason = 'build' | 'mismatch' | 'corrupt' | 'unavailable';

export type Call = { module: ArrayBuffer } | { input: Input } | { file: ReadableFile; data: ArrayBuffer };
export type Failure = { reason: Reason; message: string };
export type Reply<T> = { result: T } | { error: Failure };
