/** What both kinds of sessions of the harness share. */
import { join } from 'node:path';
import { oceanbaseOperator } from '../../../local/operator.js';
import type { ChildCommand } from '../../../local/options.js';
import oceanbase from '../../../components/task-flow/oceanbase/operator.js';
import { Space } from '../../../scripts/task-flow/space.js';
import { openStand } from '../../../scripts/task-flow/stand.js';
import type { Stand } from '../../../scripts/task-flow/stand.js';
import { makeRoot, removeRoot } from '../../support/leftovers.js';

/** A statement that a killed database has lost is waited for this long; strike upon strike is no reason to revert. */
const TIMES = { OCEANBASE_STATEMENT_SECONDS: '45', OCEANBASE_SWITCH_SECONDS: '900' };

export interface Outcome {
  strikes: number;
  /** Where a flow was, for each flow that a strike has met. */
  struck: string[];
  violations: string[];
}

export const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Runs a session on a stand that keeps its data on disk. @param program what differs in the operator's program */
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

/** Makes a journey in a new namespace. @returns what was wrong, also if it did not come to its end */
export const travel = (stand: Stand, journey: (space: Space) => Promise<string[]>): Promise<string[]> =>
  Space.open(stand)
    .then(async (space) =>
      (await journey(space)).map((violation) => `${journey.name} in ${space.namespace}: ${violation}`),
    )
    .catch((error: unknown) => [String(error)]);
