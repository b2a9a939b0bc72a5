import { execFile } from 'node:child_process';
import { cp, mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { afterAll, beforeAll } from 'vitest';
import type { Operator } from '../../../api/task-flow/operator.js';
import type { LocalOperator } from '../../../local/options.js';
import { compressingConverter } from '../../../runtime/compression.js';
import type { Space } from '../../../scripts/task-flow/space.js';
import { openStand } from '../../../scripts/task-flow/stand.js';
import type { Stand } from '../../../scripts/task-flow/stand.js';

/** A long timeout, because many flows share two CPUs with everything else that is running. */
export const PATIENT = { timeout: 900_000 };

export const SHORT_WAITS = { DROVER_BACKOFF: '500ms', DROVER_TAKE_UP_WAIT: '1s', DROVER_SWEEP: '5s' };

/** Returns a test environment for the tests of one file. It is populated before the first test. */
export function useStand(operator: Operator, local: LocalOperator): Stand & { temporal: Client } {
  const stand = {} as Stand & { temporal: Client };
  beforeAll(async () => {
    Object.assign(
      stand,
      await openStand(operator, { dataDir: await mkdtemp(join(tmpdir(), 'flow-')), operator: local }),
    );
    stand.temporal = new Client({
      connection: await Connection.connect({ address: stand.endpoints.temporal }),
      dataConverter: compressingConverter(),
    });
  });
  afterAll(async () => {
    const keep = process.env.DROVER_TEST_LOGS;
    if (keep !== undefined) await cp(join(stand.dataDir, 'logs'), keep, { recursive: true });
    await stand.temporal.connection.close();
    await stand.close();
  });
  return stand;
}

/** Runs the CLI in a test namespace. */
export const drover = (
  { stand, namespace }: Space,
  ...args: string[]
): Promise<{ code: unknown; text: string }> =>
  new Promise((resolve) => {
    const launch = "(await import('./dist/programs/drover.js')).main(process)";
    execFile(
      process.execPath,
      ['--input-type=module', '-e', launch, 'drover', ...args, '--data-dir', stand.dataDir, '-n', namespace],
      (error, out, err) => resolve({ code: error?.code ?? 0, text: out + err }),
    );
  });
