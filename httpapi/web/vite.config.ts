import react from '@vitejs/plugin-react';
import { defineConfig } from 'vitest/config';

export default defineConfig({
  // Relative URLs let one build run under any path prefix. The server completes those in the HTML.
  base: './',
  plugins: [react()],
  build: {
    outDir: 'dist/site',
    target: ['chrome99', 'firefox102', 'safari15.4'],
    manifest: 'manifest.json',
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    rolldownOptions: { input: { player: 'player.html', board: 'board.html', home: 'home.html' } },
  },
  test: { include: ['src/**/*.test.{ts,tsx}'] },
});
