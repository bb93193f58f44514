/** Handles the messages of an interactive clue's page, which is not trusted. See docs/develop/interactive.md. */

import { ApiError } from '../../data/api';
import { Cell } from '../../data/observable';

const MAX_STATE_BYTES = 16 << 10;
/** The server has a lower limit. This one keeps a page from filling the outbox. */
const MAX_ANSWER = 16 << 10;

export interface Versioned {
  state: unknown;
  version: number;
}

/** Returns an error with one of the API's codes. */
export const failure = (code: string) => new ApiError({ type: 'about:blank', title: code, status: 400, code });

export interface Remote {
  read(): Promise<Versioned>;
  write(next: Versioned): Promise<Versioned>;
}

/** A phone's copy of a page's state. It makes one request at a time, so a response is never older than the copy. */
export class PageState extends Cell<Versioned> {
  private queue: Promise<unknown> = Promise.resolve();
  private announced = 0;

  /** Without a remote, the state is only in memory. */
  constructor(
    initial: Versioned,
    private remote?: Remote,
  ) {
    super(initial);
  }

  /** Reads the state unless the copy has the version that the server announced last. */
  follow(version: number): Promise<unknown> {
    this.announced = version;
    return this.enqueue(async () => version === this.announced && version !== this.get().version && this.read());
  }

  /** Compare-and-set. After a conflict, the copy is current. */
  replace(next: Versioned): Promise<Versioned> {
    return this.enqueue(async () => {
      if (next.version !== this.get().version) throw failure('conflict');
      const stored = await this.remote?.write(next).catch(async (error: ApiError) => {
        if (error.code === 'conflict') await this.read();
        if (error.code !== 'hunt_over') throw error;
        this.remote = undefined; // the puzzle stays playable
      });
      this.set(stored ?? { state: next.state, version: next.version + 1 });
      return this.get();
    });
  }

  private async read(): Promise<void> {
    const { state, version } = (await this.remote?.read()) ?? this.get();
    if (version !== this.get().version) this.set({ state, version });
  }

  private enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.queue.then(work);
    this.queue = result.catch(() => {});
    return result;
  }
}

/** All that a page can use. Nothing in it names a clue, a team or a URL. */
export interface Host {
  state: PageState;
  context: { language: string; solved: boolean };
  guess(answer: string): Promise<{ verdict: string; reply?: string }>;
  resize(height: number): void;
}

function asJson(state: unknown): string {
  try {
    return JSON.stringify(state) ?? 'null';
  } catch {
    throw failure('invalid');
  }
}

/** Returns the result of a page's request, or rejects with an ApiError. */
export async function handle(host: Host, request: Record<string, unknown>): Promise<unknown> {
  const { type, answer, state, version, height } = request;
  if (type === 'cairn:getContext') return host.context;
  if (type === 'cairn:getState') return host.state.get();
  if (type === 'cairn:resize' && Number.isFinite(height)) return host.resize(height as number);
  if (type === 'cairn:setState' && typeof version === 'number') {
    const json = asJson(state);
    if (new TextEncoder().encode(json).length > MAX_STATE_BYTES) throw failure('too_large');
    return host.state.replace({ state: JSON.parse(json), version });
  }
  if (type === 'cairn:guess' && typeof answer === 'string' && answer.trim() && answer.length <= MAX_ANSWER) {
    // The whole result would name the clues that it unlocks, and any prize's code.
    const { verdict, reply } = await host.guess(answer);
    return { verdict, reply };
  }
  throw failure('invalid');
}
