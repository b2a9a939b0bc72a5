import { defineConfig } from 'vitest/config';
import integration from '../../../vitest.integration.config.js';

/** What `npm run compat:record` runs: the recorder, and the integration tests that call `recordHistory`. */
export default defineConfig({
  ...integration,
  test: {
    ...integration.test,
    include: [
      'test/compat/record/release.record.ts',
      'test/e2e/{drills,readiness,runbooks,steering}.test.ts',
      'test/verdicts/{across-stages,commands,continue}.test.ts',
      'test/outage/operator.test.ts',
      'test/triggers/proposals.test.ts',
      'test/migration/{events,native}.test.ts',
      'test/placement/{lifecycle,volsync}.test.ts',
      'test/task-flow/kit.test.ts',
      'test/terraform/inventory.test.ts',
    ],
    exclude: [],
    setupFiles: [integration.test?.setupFiles ?? [], 'test/compat/record/after-each-file.ts'].flat(),
  },
});
