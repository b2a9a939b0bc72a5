import { relative } from 'node:path';
import { BaseSequencer } from 'vitest/node';
import type { TestSpecification } from 'vitest/node';

/** The slowest test files. They start first, so that the run does not wait for one of them at the end. */
const LONGEST = [
  'test/systems/placement.test.ts',
  'test/systems/migration.test.ts',
  'test/release/package.test.ts',
  'test/release/image.test.ts',
  'test/release/upgrade-from-release.test.ts',
  'test/faults/placement/sample.test.ts',
  'test/faults/migration/sample.test.ts',
  'test/faults/task-flow/sample.test.ts',
  'test/faults/terraform/sample.test.ts',
  'test/release/extensibility/extensibility.test.ts',
  'test/placement/lifecycle.test.ts',
  'test/migration/native.test.ts',
  'test/clusternet/traps.test.ts',
  'test/e2e/crash.test.ts',
  'test/bridge/apart.test.ts',
  'test/local/environment.test.ts',
  'test/contract/installation.test.ts',
  'test/admission/certificates.test.ts',
  'test/bridge/stalled-runs.test.ts',
  'test/workflows/worker-upgrade.test.ts',
  'test/bridge/accident.test.ts',
  'test/contract/order.test.ts',
  'test/workflows/cancel.test.ts',
  'test/clusternet/failover.test.ts',
  'test/contract/reverts.test.ts',
  'test/e2e/run.test.ts',
  'test/actions/job-pods.test.ts',
];

/** Runs the slowest files first. The rest keep Vitest's order: previous failures, then by duration or size. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => {
      const found = LONGEST.indexOf(relative(this.ctx.config.root, moduleId));
      return found < 0 ? LONGEST.length : found;
    };
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}
