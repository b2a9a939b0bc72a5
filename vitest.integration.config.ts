import { defineConfig } from 'vitest/config';
import { listTestFiles, needsServers } from './scripts/verify/test-files.js';
import { FileOrder } from './test/file-order.js';

/**
 * The number of files that run in parallel, each on its own stack (`test/support/servers.ts`). The test commands use
 * more than one. An externally provided stack cannot be shared.
 */
const stacks =
  process.env.DROVER_TEST_DATA_DIR === undefined ? Number(process.env.DROVER_TEST_STACKS ?? 1) : 1;

/** All tests that start servers. */
export default defineConfig({
  resolve: { alias: { 'drover/operator': '/components/task-flow/kit/index.ts' } },
  test: {
    include: listTestFiles().filter(needsServers),
    globalSetup: ['test/setup.ts'],
    setupFiles: ['test/support/flush-coverage.ts', 'test/support/before-each-file.ts'],
    // A file's imports take two CPU seconds, so the files of a worker share them.
    isolate: false,
    maxWorkers: stacks,
    sequence: { sequencer: FileOrder },
    // A test that expects nothing cannot fail.
    expect: { requireAssertions: true },
    testTimeout: 180_000,
    hookTimeout: 300_000,
  },
});
