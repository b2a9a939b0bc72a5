/**
 * Global setup of the integration tests. It stops the leftovers of earlier runs. The workers start their own stacks
 * (`support/servers.ts`). With DROVER_TEST_DATA_DIR, the tests use a running stack and do not stop it.
 */
import type { TestProject } from 'vitest/node';
import { createTestRoot, removeLeftovers, removeTestRoot } from './support/leftovers.js';

declare module 'vitest' {
  export interface ProvidedContext {
    stacks: {
      /** The folder of this test run. */
      root: string;
      /** The data directory of an existing stack. */
      dataDir?: string;
    };
  }
}

export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const left = await removeLeftovers();
  if (left > 0) process.stderr.write(`cleaned up the leftovers of ${left} earlier runs\n`);
  const root = await createTestRoot();
  const dataDir = process.env.DROVER_TEST_DATA_DIR;
  project.provide('stacks', { root, ...(dataDir !== undefined && { dataDir }) });
  return () => removeTestRoot(root);
}
