/**
 * Runs before each file of tests. Starting a process and loading the libraries costs more than most files of tests do,
 * so the files share a process. Each file gets new instances of Cairn's own modules, and the real timers and globals.
 */

import { afterAll, vi } from 'vitest';

afterAll(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
  vi.resetModules();
});
