/** A worker's part in Terraform runs: it calls drover-server, and runs engines if it is configured to (T2.5). */
import { join } from 'node:path';
import { Worker } from '@temporalio/worker';
import type { Logger } from 'pino';
import { createHostActivities } from '../activities/terraform/activities.js';
import type { TerraformDeps } from '../activities/terraform/deps.js';
import { openHost, type EngineHost } from '../activities/terraform/host.js';
import { openIacServer } from '../activities/terraform/iac-server.js';
import { sweepHost } from '../activities/terraform/sweep.js';
import { SERVED_REVISIONS } from '../api/core/release.js';
import { iacQueues } from '../workflows/terraform/contract.js';
import type { CommonWorkerOptions } from './common-options.js';
import type { WorkerConfig } from './config.js';
import type { EngineDownloads } from '../api/terraform/operation/runner-order.js';
import { defaultMaxOperations } from './engine-capacity.js';

/** A worker's dependencies for Terraform runs. */
export interface WorkerIac {
  deps: TerraformDeps;
  /** This machine, if it runs engines. */
  host?: EngineHost;
}

const SWEEP_MS = 60_000;
/** On a full host, start activities wait in a queue. */
const MAX_CONCURRENT_STARTS = 1000;
/** A watch is a long poll, and each unfinished operation has several. */
const MAX_CONCURRENT_WATCHES = 1000;

/** Returns undefined if the worker does not serve Terraform runs. */
export async function openIac(
  config: WorkerConfig,
  { log, env }: { log: Logger; env: NodeJS.ProcessEnv },
): Promise<WorkerIac | undefined> {
  const { 'iac-server-url': url, 'iac-server-token': token, 'iac-server-ca': caFile } = config;
  if (url === undefined || token === undefined) return undefined;
  const address = { url, ...(caFile !== undefined && { caFile }) };
  const server = await openIacServer(address, { kind: 'file', path: token });
  const deps = {
    server,
    log,
    env,
    consoleUrl: config['console-url'],
    maxRepositoryMib: config['iac-max-repository-mib'],
    isGitProxied: config['iac-git-proxy'],
  };
  const { 'iac-work-dir': workDir, 'iac-cli-config': cliConfigFile } = config;
  const runsEngines = config['iac-local-execution'] || config['iac-pool'] !== undefined;
  if (!runsEngines || workDir === undefined) return { deps };
  const host = await openHost({
    workDir,
    env,
    log,
    passEnvironment: config['iac-pass-env'],
    maxOperations: config['iac-max-operations'] ?? defaultMaxOperations(),
    ...(cliConfigFile !== undefined && { cliConfigFile }),
    ...(config['iac-engine-downloads'] && { engineDownloads: readEngineDownloads(config, workDir) }),
  });
  return { deps, host };
}

function readEngineDownloads(config: WorkerConfig, workDir: string): EngineDownloads {
  const {
    'iac-terraform-mirror': terraform,
    'iac-opentofu-mirror': opentofu,
    'iac-engine-keys': keysFile,
  } = config;
  return {
    folder: join(workDir, 'engines'),
    mirrors: { ...(terraform !== undefined && { terraform }), ...(opentofu !== undefined && { opentofu }) },
    ...(keysFile !== undefined && { keysFile }),
  };
}

/**
 * Creates a host's workers. One for each revision starts operations from a shared queue, and one watches the operations on this host.
 */
export async function createHostWorkers(options: {
  cluster: string;
  /** The agent's pool. If undefined, the host serves executionMode local. */
  pool: string | undefined;
  iac: Required<WorkerIac>;
  common: CommonWorkerOptions;
}): Promise<Worker[]> {
  const { cluster, pool, iac, common } = options;
  const { tfStartOperation, tfWatchOperation } = createHostActivities(iac.deps, iac.host);
  return Promise.all([
    ...SERVED_REVISIONS.map((revision) => {
      const queues = iacQueues(cluster, revision);
      return Worker.create({
        ...common,
        taskQueue: pool === undefined ? queues.local : queues.pool(pool),
        activities: { tfStartOperation },
        maxConcurrentActivityTaskExecutions: MAX_CONCURRENT_STARTS,
      });
    }),
    Worker.create({
      ...common,
      taskQueue: iacQueues(cluster).host(iac.host.id),
      activities: { tfWatchOperation },
      maxConcurrentActivityTaskExecutions: MAX_CONCURRENT_WATCHES,
    }),
  ]);
}

/** Sweeps the host's work directories now and every minute. Returns a function that stops the sweeps. */
export function startHostSweeps({ deps, host }: Required<WorkerIac>): () => void {
  let isSweeping = false;
  const sweep = async (): Promise<void> => {
    if (isSweeping) return;
    isSweeping = true;
    await sweepHost({ ...deps, host })
      .catch((error: unknown) =>
        deps.log.warn({ err: error }, 'cannot sweep the work directories of this host'),
      )
      .finally(() => (isSweeping = false));
  };
  void sweep();
  const timer = setInterval(() => void sweep(), SWEEP_MS);
  return () => clearInterval(timer);
}
