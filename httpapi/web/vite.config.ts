import { defineConfig } from 'vitest/config';
import { compress } from './build/compress.ts';

export default defineConfig({
  // Relative URLs let one build run under any path prefix. The server completes those in the HTML.
  base: './',
  plugins: [compress()],
  build: {
    outDir: 'dist/site',
    target: ['chrome99', 'firefox102', 'safari15.4'],
    manifest: 'manifest.json',
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    rolldownOptions: {
      input: {
        player: 'player.html',
        board: 'board.html',
        home: 'home.html',
        admin: 'admin.html',
        docs: 'docs.html',
        sw: 'src/worker/sw.ts',
      },
      // The service worker needs a fixed URL. It is a classic script, so it must share no module with the pages.
      output: { entryFileNames: ({ name }) => (name === 'sw' ? 'sw.js' : 'assets/[name]-[hash].js') },
    },
  },
  test: { include: ['src/**/*.test.{ts,tsx}'], testTimeout: 60_000 },
});
