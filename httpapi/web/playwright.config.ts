import { defineConfig } from '@playwright/test';
import type { EngineOption } from './e2e/user';

/** The tag of the tests that can run in each of the three browser engines. */
const IN_EACH_ENGINE = /@engines/;

// The tests run the binary in CAIRN_BINARY, or else the binary that "make build" writes. The timeouts only end tests
// that hang.
export default defineConfig<EngineOption>({
  testDir: 'e2e',
  workers: 2,
  fullyParallel: true, // each test has a cluster of its own
  timeout: 300_000,
  expect: { timeout: 45_000 },
  reporter: 'list',
  forbidOnly: true,

  // "npm run e2e" runs the first project, and "npm run e2e:engines" the other two.
  projects: [
    { name: 'chromium' },
    { name: 'webkit', grep: IN_EACH_ENGINE, use: { engine: 'webkit' } },
    { name: 'firefox', grep: IN_EACH_ENGINE, use: { engine: 'firefox' } },
  ],
});
