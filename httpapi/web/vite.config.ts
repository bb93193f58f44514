/// <reference types="vitest/config" />
import { defineConfig } from 'vite';
import { compress } from './build/compress.ts';
import { firstScreen, groups } from './build/first-screen.ts';
import { messages } from './build/messages.ts';
import { placePictures } from './build/place-pictures.ts';

/** A mock of a module outlasts its file in a shared process, so the files that call vi.mock get their own processes. */
const TESTS_WITH_MOCKS = ['src/admin/data/errors.test.ts', 'src/offline/pack.test.ts'];

export default defineConfig({
  // Relative URLs let one build run under any path prefix. The server completes those in the HTML.
  base: './',
  plugins: [messages(), placePictures(), firstScreen(), compress()],
  build: {
    outDir: 'dist/site',
    target: ['chrome99', 'firefox104', 'safari15.4'],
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
  test: {
    setupFiles: ['build/test-messages.ts', 'src/testing/modules.ts'],
    testTimeout: 60_000,
    hookTimeout: 60_000,
    // Every worker starts jsdom and loads the libraries, which costs more than it gains on a small machine.
    maxWorkers: '50%',
    // The tests' messages are complete, so the groups that a page loads on demand add nothing.
    alias: [{ find: /^virtual:messages\/.*/, replacement: '/build/test-messages.ts' }],
    projects: [
      {
        extends: true,
        test: { name: 'unit', include: ['src/**/*.test.ts'], exclude: TESTS_WITH_MOCKS, isolate: false },
      },
      { extends: true, test: { name: 'mocks', include: TESTS_WITH_MOCKS } },
      {
        extends: true,
        test: {
          name: 'components',
          include: ['src/**/*.test.tsx'],
          environment: 'jsdom',
          env: { TZ: 'UTC' },
          setupFiles: ['src/testing/setup.ts'],
          isolate: false,
        },
      },
    ],
  },
});
