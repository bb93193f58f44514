import { defineConfig } from '@playwright/test';

// The tests run the binary in CAIRN_BINARY, or else the one that "make build" writes. The timeouts only end tests that hang.
export default defineConfig({
  testDir: 'e2e',
  workers: 2, // each has a cluster of its own
  timeout: 300_000,
  expect: { timeout: 45_000 },
  reporter: 'list',
  forbidOnly: true,
});
