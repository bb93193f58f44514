import { defineConfig } from 'vitest/config';
import { compress } from './build/compress.ts';
import { firstScreen, groups } from './build/first-screen.ts';
import { messages } from './build/messages.ts';

export default defineConfig({
  // Relative URLs let one build run under any path prefix. The server completes those in the HTML.
  base: './',
  plugins: [messages(), firstScreen(), compress()],
  build: {
    outDir: 'dist/site',
    target: ['chrome99', 'firefox102', 'safari15.4'],
    manifest: 'manifest.json',
    // WebKit remembers a modulepreload that failed, even after a reload: https://bugs.webkit.org/270357.
    modulePreload: false,
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    rolldownOptions: {
      input: {
        player: 'player.html',
        board: 'board.html',
        home: 'home.html',
        admin: 'admin.html',
        docs: 'docs.html',
        help: 'src/help/help.css',
        sw: 'src/worker/sw.ts',
      },
      // The service worker needs a fixed URL. It is a classic script, so it must share no module with the pages.
      output: {
        entryFileNames: ({ name }) => (name === 'sw' ? 'sw.js' : 'assets/[name]-[hash].js'),
        codeSplitting: { groups },
      },
    },
  },
  test: { include: ['src/**/*.test.{ts,tsx}'], setupFiles: 'build/test-messages.ts', testTimeout: 60_000 },
});
