import { brotliCompressSync, constants } from 'node:zlib';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Plugin } from 'vite';

/**
 * The files that a player waits for. The best quality takes many times as long as a good quality, so only a release
 * uses it for the other files too.
 */
const FIRST_VISIT = /^assets\/(first|common|player|messages-player)-/;

/** Replaces scripts, style sheets and WebAssembly by their Brotli form. The server derives the others (encoding.go). */
export function compress(): Plugin {
  return {
    name: 'compress',
    writeBundle({ dir = '' }, bundle) {
      for (const name of Object.keys(bundle).filter((name) => /\.(js|css|svg|wasm)$/.test(name))) {
        const file = join(dir, name);
        const fast = !process.env.CAIRN_RELEASE && !FIRST_VISIT.test(name);
        const params = { [constants.BROTLI_PARAM_QUALITY]: fast ? 6 : 11, [constants.BROTLI_PARAM_LGWIN]: 24 };
        writeFileSync(`${file}.br`, brotliCompressSync(readFileSync(file), { params }));
        rmSync(file);
      }
    },
  };
}
