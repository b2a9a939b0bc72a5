import type { Logger } from 'pino';
import { createSecretRedactor } from '../../../api/core/redact.js';
import { trackEngineProgress } from '../../../api/terraform/engine/apply-progress.js';
import type { RunnerIdentity } from '../../../api/terraform/operation/terms.js';
import { resolveRunnerTimes } from '../../../api/terraform/operation/runner-order.js';
import { bootId, processStart } from '../../../runtime/process-identity.js';
import { StateServerUnavailable } from '../../../shared/terraform/operation/deliver.js';
import { folderPaths, readRunnerOrder } from '../../../shared/terraform/operation/folder.js';
import { writeOnce } from '../../../runtime/terraform/durable-files.js';
import { createInterruption, interruptOnSignals } from '../../../shared/terraform/operation/interruption.js';
import { startRunnerHeartbeat } from '../../../shared/terraform/operation/heartbeat.js';
import { runOperation } from './run-operation.js';
import { createServerClient } from '../../../shared/terraform/operation/server-client.js';

export interface RunnerProcessOptions {
  folder: string;
  log: Logger;
  env: NodeJS.ProcessEnv;
  process: NodeJS.Process;
}

/**
 * Claims an operation folder and runs the operation (T7.3). A folder that already has a runner, dead or alive, is left
 * alone.
 *
 * @returns the process exit code
 */
export async function claimAndRunOperation({
  folder,
  log,
  env,
  process,
}: RunnerProcessOptions): Promise<0 | 1> {
  const paths = folderPaths(folder);
  const order = await readRunnerOrder(paths);
  const runner = await readRunnerIdentity(order.hostId, process.pid);
  if (!(await writeOnce(paths.lock, JSON.stringify(runner)))) {
    log.info('another runner owns this operation');
    return 0;
  }
  const interruption = createInterruption();
  interruptOnSignals(interruption, process);
  const times = resolveRunnerTimes(order);
  const client = await createServerClient(order);
  const secrets = createSecretRedactor();
  const progress = trackEngineProgress(secrets.redact);
  const heartbeat = startRunnerHeartbeat({
    client,
    runner,
    paths,
    progress,
    interruption,
    redact: (text) => secrets.redact(text),
    everyMs: times.sync,
    onFailure: (error, consecutiveFailures) => {
      if (consecutiveFailures === 1)
        log.warn({ err: error }, 'the state server is not responding; retrying every second');
      if (consecutiveFailures === 0) log.info('the state server is responding again');
    },
  });
  try {
    await runOperation({
      order,
      times,
      paths,
      runner,
      client,
      interruption,
      heartbeat,
      progress,
      secrets,
      log,
      env,
    });
    return 0;
  } catch (error) {
    if (!(error instanceof StateServerUnavailable)) throw error;
    log.error(
      { err: error },
      'the state server was unavailable for too long; the undelivered data stays in the operation folder',
    );
    return 1;
  } finally {
    await heartbeat.stop();
    client.close();
  }
}

async function readRunnerIdentity(hostId: string, pid: number): Promise<RunnerIdentity> {
  const [boot, startTime] = await Promise.all([bootId(), processStart(pid)]);
  return { hostId, bootId: boot, pid, startTime: startTime ?? '' };
}
