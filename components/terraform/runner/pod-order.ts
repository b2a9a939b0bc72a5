/**
 * The runner in a Job's pod is given only the state server's address and its operation ID. It fetches the rest (T7.2).
 */
import { join } from 'node:path';
import type { OperationView } from '../../../api/terraform/operation/operation.js';
import { DIGEST_HEADER, OPERATIONS_PATH } from '../../../api/terraform/operation/operation.js';
import { jobName } from '../../../api/terraform/operation/terms.js';
import {
  POD_VARIABLES,
  RUNNER_TIMES,
  type RunnerOrder,
  type RunnerTimes,
} from '../../../api/terraform/operation/runner-order.js';
import { writeDurably } from '../../../runtime/terraform/durable-files.js';
import { openServerRequests } from '../../../runtime/terraform/server-requests.js';
import { retryUntilAnswered } from './retry.js';
import { writeRunnerOrder } from '../../../shared/terraform/operation/start.js';

/**
 * Creates the operation folder in a pod, if the environment names an operation.
 *
 * @throws ServerRefused; ServerUnavailable if the server was unavailable for too long
 */
export async function createPodFolder(folder: string, env: NodeJS.ProcessEnv): Promise<void> {
  const id = env[POD_VARIABLES.operation];
  const url = env[POD_VARIABLES.url];
  const tokenFile = env[POD_VARIABLES.tokenFile];
  if (id === undefined || url === undefined || tokenFile === undefined) return;
  const caFile = await writeCertificates(folder, env[POD_VARIABLES.certificates]);
  const server = { url, ...(caFile !== undefined && { caFile }) };
  const token = { kind: 'file', path: tokenFile } as const;
  const times = JSON.parse(env[POD_VARIABLES.times] ?? '{}') as Partial<RunnerTimes>;
  const path = `${OPERATIONS_PATH}/`;
  const requests = await openServerRequests({ server, token, path, digestHeader: DIGEST_HEADER });
  try {
    const { operation } = await retryUntilAnswered(() => requests.json<OperationView>('GET', id), {
      forMs: times.begin ?? RUNNER_TIMES.begin,
      isOver: () => false,
    });
    const cliConfigFile = env[POD_VARIABLES.cliConfig];
    const order: RunnerOrder = {
      operation,
      server,
      token,
      hostId: jobName(id),
      // Pass everything through: the pod's environment comes from the workspace's service account.
      passEnvironment: ['*'],
      ...(cliConfigFile !== undefined && { cliConfigFile }),
      times,
    };
    await writeRunnerOrder(folder, order);
  } finally {
    requests.close();
  }
}

async function writeCertificates(folder: string, text: string | undefined): Promise<string | undefined> {
  if (text === undefined) return undefined;
  const file = join(folder, 'server-ca.pem');
  await writeDurably(file, text);
  return file;
}
