/** Compares a new scan with a replay whose key is known. The difference is one key derivation. */

import { readFileSync } from 'node:fs';
import { bench } from 'vitest';
import { instantiate } from './engine-module';

const read = (path: string) => readFileSync(new URL(path, import.meta.url));
const { input } = JSON.parse(read('../../../internal/phone/testdata/trail.json').toString());
const engine = await instantiate(read('./generated/engine.wasm'));

async function scan(codeKeys: Record<string, string>) {
  await engine.evaluate({ ...input, actions: [] }); // discards the open sections
  await engine.evaluate({ ...input, codeKeys });
}

bench('with the derivation', () => scan({}));
bench('without it', () => scan(input.codeKeys));
