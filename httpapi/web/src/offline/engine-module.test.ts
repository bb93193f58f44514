/** Runs the real WebAssembly module on a trail whose output the native build has recorded. */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { instantiate } from './engine-module';

const read = (path: string) => readFileSync(new URL(path, import.meta.url));
const bytes = (base64: string) => new Uint8Array(Buffer.from(base64, 'base64'));

const { input, output, encrypted, plain } = JSON.parse(read('../../../internal/phone/testdata/trail.json').toString());
const engine = await instantiate(read('./generated/engine.wasm'));

test('derives the same keys and results as the native build', async () => {
  expect(await engine.evaluate({ ...input, codeKeys: {} })).toEqual({ result: output });
});

test('decrypts a file unless it is damaged', () => {
  const reply = engine.decryptFile(output.files[0], bytes(encrypted).buffer);
  expect('result' in reply && new Uint8Array(reply.result)).toEqual(bytes(plain));
  const damaged = bytes(encrypted).reverse().buffer;
  expect(engine.decryptFile(output.files[0], damaged)).toMatchObject({ error: { reason: 'corrupt' } });
});

test('names the reason of a failure, and keeps running', async () => {
  const otherFormat = btoa('\xa1\x01\xa1\x01\x17'); // {1: {1: 23}} in CBOR
  expect(await engine.evaluate({ ...input, pack: otherFormat })).toMatchObject({ error: { reason: 'build' } });
  expect(await engine.evaluate({ ...input, checkpoint: 'AAAA' })).toMatchObject({ error: { reason: 'corrupt' } });
  expect(await engine.evaluate(input)).toEqual({ result: output });
});
