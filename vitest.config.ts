import { defineConfig } from 'vitest/config';

/** Unit tests: beside their files, fast, no servers. */
export default defineConfig({
  resolve: { alias: { 'drover/operator': '/components/task-flow/kit/index.ts' } },
  test: {
    include: [
      '{api,runtime,components,workflows,activities,worker,client,crd-bridge,kube,local,demo,scripts,examples,bench}/**/*.test.ts',
      'test/fuzz/**/*.test.ts',
      'test/compat/**/*.test.ts',
    ],
    exclude: ['**/node_modules/**', 'dist/**'],
    // Unit tests share no state, so they can share what they import: half of their time.
    isolate: false,
    // The default leaves one processor idle, which is half of a small machine.
    maxWorkers: '100%',
    // Hundreds of generated cases take seconds where the machine is busy.
    testTimeout: 120_000,
    // A test that expects nothing cannot fail.
    expect: { requireAssertions: true },
  },
});
