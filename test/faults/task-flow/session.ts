/** Code shared by both kinds of session. */
import { join } from 'node:path';
import { oceanbaseOperator } from '../../../local/operator.js';
import type { ChildCommand } from '../../../local/options.js';
import oceanbase from '../../../components/task-flow/oceanbase/operator.js';
import { Space } from '../../../scripts/task-flow/space.js';
import { openStand } from '../../../scripts/task-flow/stand.js';
import type { Stand } from '../../../scripts/task-flow/stand.js';
import { makeRoot, removeRoot } from '../../support/leftovers.js';

/**
 * A statement lost by a killed database is awaited for 45 s. The switchover timeout is long so that repeated faults do
 * not cause a revert.
 */
const TIMES = { OCEANBASE_STATEMENT_SECONDS: '45', OCEANBASE_SWITCH_SECONDS: '900' };

export interface Outcome {
  strikes: number;
  /** The position of each flow that a fault hit. */
  struck: string[];
  violations: string[];
}

export const print = (line: string): void => void process.stdout.write(`${line}\n`);

/**
 * Runs a session in a test environment that keeps its data on disk.
 * @param overrides changes to the operator's command
 */
export async function onStand(
  program: Partial<ChildCommand>,
  session: (stand: Stand) => Promise<Outcome>,
): Promise<Outcome> {
  const root = await makeRoot();
  const operator = await oceanbaseOperator();
  try {
    const stand = await openStand(oceanbase, {
      dataDir: join(root, 'data'),
      ephemeral: false,
      operator: {
        ...operator,
        program: { ...operator.program, ...program, env: { ...TIMES, ...program.env } },
      },
    });
    try {
      return await session(stand);
    } finally {
      await stand.close();
    }
  } finally {
    await removeRoot(root);
  }
}

/**
 * Runs a scenario in a new namespace.
 * @returns the violations, or the error if the scenario did not finish
 */
export const travel = (stand: Stand, journey: (space: Space) => Promise<string[]>): Promise<string[]> =>
  Space.open(stand)
    .then(async (space) =>
      (await journey(space)).map((violation) => `${journey.name} in ${space.namespace}: ${violation}`),
    )
    .catch((error: unknown) => [String(error)]);
