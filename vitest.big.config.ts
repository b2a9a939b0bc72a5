import { defineConfig } from 'vitest/config';

/**
 * Nightly large-scale tests that saturate a machine. Each takes minutes, on a real control plane and Temporal server.
 */
export default defineConfig({
  resolve: { alias: { 'drover/operator': '/components/task-flow/kit/index.ts' } },
  test: {
    include: ['test/release/**/*.test.ts'],
    globalSetup: ['test/setup.ts'],
    setupFiles: ['test/support/whole-stack.ts'],
    fileParallelism: false,
    testTimeout: 90 * 60_000,
    hookTimeout: 30 * 60_000,
    // Print figures as they are measured, not when the test ends.
    disableConsoleIntercept: true,
  },
});
