/** Calls the functions of httpapi/web/engine, and derives the keys of codes for it. */

import { argon2id } from 'hash-wasm';
import type { Input, Output, ReadableFile, Reply } from './engine-protocol';
import './generated/wasm_exec.js';

declare const Go: new () => { importObject: WebAssembly.Imports; run(instance: WebAssembly.Instance): Promise<void> };

declare const cairnEngine: {
  evaluate(input: string): string;
  decryptFile(file: string, data: Uint8Array): Uint8Array<ArrayBuffer> | null;
};

/** A key that the engine needs. hash-wasm derives it more than twice as fast as Go's WebAssembly. */
interface Derivation {
  password: string;
  /** In base64. */
  salt: string;
  iterations: number;
  memorySize: number;
  parallelism: number;
  hashLength: number;
}

export async function instantiate(module: BufferSource) {
  const go = new Go();
  const { instance } = await WebAssembly.instantiate(module, go.importObject);
  void go.run(instance); // defines cairnEngine before it returns, and never resolves
  return { evaluate, decryptFile };
}

/** The pack that the module has. Passing it again would take longer than an evaluation. */
let loadedPack: string | undefined;

async function evaluate(input: Input): Promise<Reply<Output>> {
  const codeKeys = { ...input.codeKeys };
  for (;;) {
    const request = JSON.stringify({ ...input, codeKeys, pack: input.pack === loadedPack ? undefined : input.pack });
    const reply: Reply<Output> | { derive: Derivation } = JSON.parse(cairnEngine.evaluate(request));
    loadedPack = 'error' in reply ? undefined : input.pack;
    if (!('derive' in reply)) return reply;
    const salt = Uint8Array.from(atob(reply.derive.salt), (c) => c.charCodeAt(0));
    codeKeys[reply.derive.password] = await argon2id({ ...reply.derive, salt });
  }
}

function decryptFile(file: ReadableFile, data: ArrayBuffer): Reply<ArrayBuffer> {
  const plain = cairnEngine.decryptFile(JSON.stringify(file), new Uint8Array(data));
  return plain ? { result: plain.buffer } : { error: { reason: 'corrupt', message: `file ${file.name} is damaged` } };
}
