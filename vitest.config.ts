import { defineConfig } from 'vitest/config';
import { listTestFiles, needsServers } from './scripts/verify/test-files.js';
import { FileOrder } from './test/file-order.js';

/** Unit tests. They are next to their source files, are fast, and need no servers. */
export default defineConfig({
  resolve: { alias: { 'drover/operator': '/components/task-flow/kit/index.ts' } },
  test: {
    include: listTestFiles().filter((file) => !needsServers(file)),
    setupFiles: ['test/support/flush-coverage.ts'],
    // Unit tests share no state, so they can share their imports, which saves half of the time.
    isolate: false,
    // The default leaves one processor idle, which is half of a small machine.
    maxWorkers: '100%',
    sequence: { sequencer: FileOrder },
    // Hundreds of generated cases take seconds on a busy machine.
    testTimeout: 120_000,
    // A test that expects nothing cannot fail.
    expect: { requireAssertions: true },
  },
});
