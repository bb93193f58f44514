/** Runs the game's rules on the phone. They are the server's Go code, as WebAssembly in a worker. */

import type { Call, Input, Output, ReadableFile, Reason, Reply } from './engine-protocol';
// oxlint-disable-next-line import/default -- Vite provides the URL
import workerURL from './engine-worker?worker&url';
import moduleURL from './generated/engine.wasm?url';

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
