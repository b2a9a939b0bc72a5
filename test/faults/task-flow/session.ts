/** Code shared by both kinds of session. */
import { join } from 'node:path';
import { oceanbaseOperator } from '../../../local/operator.js';
import type { ChildCommand } from '../../../local/options.js';
import oceanbase from '../../../components/task-flow/oceanbase/operator.js';
import { OperatorTestNamespace } from '../../../scripts/task-flow/test-namespace.js';
import { startOperatorTestEnvironment } from '../../../scripts/task-flow/test-environment.js';
import type { OperatorTestEnvironment } from '../../../scripts/task-flow/test-environment.js';
import { createTestRoot, removeTestRoot } from '../../support/leftovers.js';

/**
 * A statement lost by a killed database is awaited for 45 s. The switchover timeout is long so that repeated faults do
 * not cause a revert.
 */
const TIMES = { OCEANBASE_STATEMENT_SECONDS: '45', OCEANBASE_SWITCH_SECONDS: '900' };

export interface FaultSessionResult {
  strikes: number;
  /** The position of each flow that a fault hit. */
  struck: string[];
  violations: string[];
}

/**
 * Runs a session in a test environment that keeps its data on disk.
 * @param overrides changes to the operator's command
 */
export async function runFaultSession(
  overrides: Partial<ChildCommand>,
  session: (environment: OperatorTestEnvironment) => Promise<FaultSessionResult>,
): Promise<FaultSessionResult> {
  // Faults follow each other without a pause, and one flow meets many of them.
  process.env.DROVER_TEST_PATIENCE ??= '1800';
  const root = await createTestRoot();
  const operator = await oceanbaseOperator();
  try {
    const environment = await startOperatorTestEnvironment(oceanbase, {
      dataDir: join(root, 'data'),
      ephemeral: false,
      operator: {
        ...operator,
        program: { ...operator.program, ...overrides, env: { ...TIMES, ...overrides.env } },
      },
    });
    try {
      return await session(environment);
    } finally {
      await environment.close();
    }
  } finally {
    await removeTestRoot(root);
  }
}

/**
 * Runs a scenario in a new namespace.
 * @returns the violations, or the error if the scenario did not finish
 */
export const runFlowScenario = (
  environment: OperatorTestEnvironment,
  scenario: (testNamespace: OperatorTestNamespace) => Promise<string[]>,
): Promise<string[]> =>
  OperatorTestNamespace.open(environment)
    .then(async (testNamespace) =>
      (await scenario(testNamespace)).map(
        (violation) => `${scenario.name} in ${testNamespace.namespace}: ${violation}`,
      ),
    )
    .catch((error: unknown) => [String(error)]);
