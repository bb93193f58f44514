import { brotliCompressSync, constants, gzipSync } from 'node:zlib';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Plugin } from 'vite';

/** Writes Brotli and gzip copies of scripts, style sheets and WebAssembly, so that the server compresses nothing. */
export function compress(): Plugin {
  return {
    name: 'compress',
    writeBundle({ dir = '' }, bundle) {
      for (const name of Object.keys(bundle).filter((name) => /\.(js|css|svg|wasm)$/.test(name))) {
        const file = join(dir, name);
        const content = readFileSync(file);
        // The best quality takes many seconds for the API viewer and the WebAssembly, so only a release uses it.
        const fast = content.length > 1 << 20 && !process.env.CAIRN_RELEASE;
        const params = { [constants.BROTLI_PARAM_QUALITY]: fast ? 6 : 11, [constants.BROTLI_PARAM_LGWIN]: 24 };
        writeFileSync(`${file}.br`, brotliCompressSync(content, { params }));
        writeFileSync(`${file}.gz`, gzipSync(content, { level: fast ? 6 : 9 }));
      }
    },
  };
}
