import { defineConfig } from 'vitest/config';
import { LongestFirst } from './test/longest-first.js';

/**
 * The number of files that run in parallel, each on its own stack (`test/support/servers.ts`). `npm test` uses more
 * than one. An externally provided stack cannot be shared.
 */
const stacks =
  process.env.DROVER_TEST_DATA_DIR === undefined ? Number(process.env.DROVER_TEST_STACKS ?? 1) : 1;

/** Integration tests: a real control plane and a real Temporal server. */
export default defineConfig({
  resolve: { alias: { 'drover/operator': '/components/task-flow/kit/index.ts' } },
  test: {
    include: ['test/**/*.test.ts'],
    exclude: ['**/node_modules/**', 'dist/**', 'test/fuzz/**', 'test/release/**', 'test/compat/**'],
    globalSetup: ['test/setup.ts'],
    setupFiles: ['test/support/whole-stack.ts'],
    // A file's imports take two CPU seconds, so the files of a worker share them.
    isolate: false,
    maxWorkers: stacks,
    sequence: { sequencer: LongestFirst },
    // A test that expects nothing cannot fail.
    expect: { requireAssertions: true },
    testTimeout: 180_000,
    hookTimeout: 300_000,
    passWithNoTests: true,
    tags: [
      { name: 'faults', description: 'a sample of the fault harness, which takes minutes' },
      {
        name: 'nightly',
        description:
          'takes a minute of CPU time, or is a variation of another test; not part of npm run test:full',
      },
    ],
  },
});
