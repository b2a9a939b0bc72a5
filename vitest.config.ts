import { defineConfig } from 'vitest/config';
import { groupOf, listTestFiles } from './scripts/verify/test-files.js';

/** Unit tests. They are next to their source files, are fast, and need no servers. */
export default defineConfig({
  resolve: { alias: { 'drover/operator': '/components/task-flow/kit/index.ts' } },
  test: {
    include: listTestFiles().filter((file) => groupOf(file) === 'unit'),
    // Unit tests share no state, so they can share their imports, which saves half of the time.
    isolate: false,
    // The default leaves one processor idle, which is half of a small machine.
    maxWorkers: '100%',
    // Hundreds of generated cases take seconds on a busy machine.
    testTimeout: 120_000,
    // A test that expects nothing cannot fail.
    expect: { requireAssertions: true },
  },
});
