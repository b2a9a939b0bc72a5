import { execFile } from 'node:child_process';
import { cp, mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { afterAll, beforeAll } from 'vitest';
import type { Operator } from '../../../api/task-flow/operator.js';
import type { LocalOperator } from '../../../local/options.js';
import { compressingConverter } from '../../../runtime/compression.js';
import type { OperatorTestNamespace } from '../../../scripts/task-flow/test-namespace.js';
import { startOperatorTestEnvironment } from '../../../scripts/task-flow/test-environment.js';
import type { OperatorTestEnvironment } from '../../../scripts/task-flow/test-environment.js';

/** A long timeout, because many flows share two CPUs with everything else that is running. */
export const LONG_TIMEOUT = { timeout: 900_000 };

export const SHORT_WAITS = { DROVER_BACKOFF: '500ms', DROVER_TAKE_UP_WAIT: '1s', DROVER_SWEEP: '5s' };

/** Returns a test environment for the tests of one file. It is populated before the first test. */
export function useOperatorTestEnvironment(
  operator: Operator,
  local: LocalOperator,
): OperatorTestEnvironment & { temporal: Client } {
  const environment = {} as OperatorTestEnvironment & { temporal: Client };
  beforeAll(async () => {
    Object.assign(
      environment,
      await startOperatorTestEnvironment(operator, {
        dataDir: await mkdtemp(join(tmpdir(), 'flow-')),
        operator: local,
      }),
    );
    environment.temporal = new Client({
      connection: await Connection.connect({ address: environment.endpoints.temporal }),
      dataConverter: compressingConverter(),
    });
  });
  afterAll(async () => {
    const keep = process.env.DROVER_TEST_LOGS;
    if (keep !== undefined) await cp(join(environment.dataDir, 'logs'), keep, { recursive: true });
    await environment.temporal.connection.close();
    await environment.close();
  });
  return environment;
}

/** Runs the CLI in a test namespace. */
export const runDroverInNamespace = (
  { environment, namespace }: OperatorTestNamespace,
  ...args: string[]
): Promise<{ code: unknown; text: string }> =>
  new Promise((resolve) => {
    const launch = "(await import('./dist/programs/drover.js')).main(process)";
    execFile(
      process.execPath,
      [
        '--input-type=module',
        '-e',
        launch,
        'drover',
        ...args,
        '--data-dir',
        environment.dataDir,
        '-n',
        namespace,
      ],
      (error, out, err) => resolve({ code: error?.code ?? 0, text: out + err }),
    );
  });
