/** The worker behind engine.ts. It answers each call with one reply, in order. */

import { instantiate } from './engine-module';
import type { Call, Reply } from './engine-protocol';

let engine: Awaited<ReturnType<typeof instantiate>>;
let previous = Promise.resolve();

async function answer(call: Call): Promise<Reply<unknown>> {
  try {
    if ('input' in call) return await engine.evaluate(call.input);
    if ('file' in call) return engine.decryptFile(call.file, call.data);
    engine = await instantiate(call.module);
    return { result: true };
  } catch (error) {
    return { error: { reason: 'unavailable', message: String(error) } };
  }
}

self.onmessage = ({ data }: MessageEvent<Call>) => {
  previous = previous.then(async () => {
    const reply = await answer(data);
    const transfer = 'result' in reply && reply.result instanceof ArrayBuffer ? [reply.result] : [];
    self.postMessage(reply, { transfer });
  });
};
