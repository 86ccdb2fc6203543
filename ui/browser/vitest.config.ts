import { defineConfig } from 'vitest/config';

// The page in a real browser against a real server. One file after the other: each has processes of its own.
export default defineConfig({
  test: {
    include: ['browser/**/*.test.ts'],
    fileParallelism: false,
    isolate: false, // Playwright is loaded once.
    // Far above what is needed, also on a busy machine.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    expect: { poll: { timeout: 20_000 } },
  },
});
