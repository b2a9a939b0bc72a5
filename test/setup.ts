/**
 * Global setup of the integration tests. It stops the leftovers of earlier runs and starts the first stack, so that the
 * progress of a first build of its binaries is visible. The other test workers start their own stacks
 * (`support/servers.ts`). With DROVER_TEST_DATA_DIR, the tests use a running stack and do not stop it.
 */
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';
import { bringUp } from './support/bring-up.js';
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
  const log = (line: string): void => {
    process.stderr.write(`[setup] ${line}\n`);
  };
  const left = await removeLeftovers();
  if (left > 0) log(`cleaned up the leftovers of ${left} earlier runs`);
  const root = await createTestRoot();
  const dataDir = process.env.DROVER_TEST_DATA_DIR;
  project.provide('stacks', { root, ...(dataDir !== undefined && { dataDir }) });
  if (dataDir === undefined) {
    await bringUp(join(root, 'stack-1'), {}, ({ kind, subject, message }) => {
      if (kind !== 'busy') log(`${subject}: ${message}`);
    });
  }
  return () => removeTestRoot(root);
}
