/** Runs the game's rules on the phone. They are the server's Go code, as WebAssembly in a worker. */

import type { Problem, Schemas, Submission, Team, TeamEvent } from '../data/model';
import workerURL from './engine-worker?worker&url';
import moduleURL from './generated/engine.wasm?url';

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

export class EngineError extends Error {
  readonly reason: Reason;

  constructor(reason: Reason, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** Calls are answered in order, and reject with an EngineError. */
export interface Engine {
  evaluate(input: Input): Promise<Output>;
  decryptFile(file: ReadableFile, data: ArrayBuffer): Promise<ArrayBuffer>;
  close(): void;
}

export type Call = { module: ArrayBuffer } | { input: Input } | { file: ReadableFile; data: ArrayBuffer };
export type Failure = { reason: Reason; message: string };
export type Reply<T> = { result: T } | { error: Failure };

export async function startEngine(): Promise<Engine> {
  try {
    // The page fetches the module, because not every browser passes a worker's requests to the service worker.
    const response = await fetch(moduleURL);
    if (!response.ok) throw new Error(`the engine's download failed with status ${response.status}`);
    return await connect(await response.arrayBuffer(), new Worker(workerURL));
  } catch (error) {
    throw new EngineError('unavailable', String(error));
  }
}

async function connect(module: ArrayBuffer, worker: Worker): Promise<Engine> {
  const pending: ((reply: Reply<unknown>) => void)[] = [];
  const stopped = { error: { reason: 'unavailable', message: 'the engine has stopped' } } as const;
  let closed = false;

  function close() {
    closed = true;
    worker.terminate();
    for (const resolve of pending.splice(0)) resolve(stopped);
  }

  async function call<T>(message: Call, transfer: Transferable[] = []): Promise<T> {
    const reply = await new Promise<Reply<unknown>>((resolve) => {
      if (closed) return resolve(stopped);
      worker.postMessage(message, transfer);
      pending.push(resolve);
    });
    if ('result' in reply) return reply.result as T;
    if (reply.error.reason === 'unavailable') close();
    throw new EngineError(reply.error.reason, reply.error.message);
  }

  worker.onmessage = ({ data }) => pending.shift()?.(data);
  worker.onerror = close;
  await call({ module }, [module]);
  return { evaluate: (input) => call({ input }), decryptFile: (file, data) => call({ file, data }), close };
}
