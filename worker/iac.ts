/** What a worker does for Terraform runs: speaks to drover-server, and runs engines where it may (T2.5). */
import { availableParallelism } from 'node:os';
import { Worker } from '@temporalio/worker';
import type { Logger } from 'pino';
import { createHostActivities } from '../activities/terraform/activities.js';
import type { TerraformDeps } from '../activities/terraform/deps.js';
import { openHost, type Host } from '../activities/terraform/host.js';
import { openIacServer } from '../activities/terraform/iac-server.js';
import { sweepHost } from '../activities/terraform/sweep.js';
import { iacQueues } from '../workflows/terraform/contract.js';
import type { CommonOptions } from './common-options.js';
import type { WorkerConfig } from './config.js';

/** What a worker has for Terraform runs. */
export interface Iac {
  deps: TerraformDeps;
  /** This machine, where it runs engines. */
  host?: Host;
}

const SWEEP_MS = 60_000;
/** On a full host a start waits in line. */
const STARTS_AT_ONCE = 1000;
/** A watch is a request that waits: there are some for each operation that is not over. */
const WATCHES_AT_ONCE = 1000;

/** Engines at once: they wait for networks more than they work. */
const operationsHere = (): number => Math.max(4, 2 * availableParallelism());

/** Opens what there is; undefined for a worker that serves no Terraform runs. */
export async function openIac(
  config: WorkerConfig,
  { log, env }: { log: Logger; env: NodeJS.ProcessEnv },
): Promise<Iac | undefined> {
  const { 'iac-server-url': url, 'iac-server-token': token, 'iac-server-ca': caFile } = config;
  if (url === undefined || token === undefined) return undefined;
  const address = { url, ...(caFile !== undefined && { caFile }) };
  const deps = { server: await openIacServer(address, { kind: 'file', path: token }), log, env };
  const { 'iac-work-dir': workDir, 'iac-cli-config': cliConfigFile } = config;
  const runsEngines = config['iac-local-execution'] || config['iac-pool'] !== undefined;
  if (!runsEngines || workDir === undefined) return { deps };
  const host = await openHost({
    workDir,
    env,
    log,
    passEnvironment: config['iac-pass-env'],
    maxOperations: config['iac-max-operations'] ?? operationsHere(),
    ...(cliConfigFile !== undefined && { cliConfigFile }),
  });
  return { deps, host };
}

/** The workers of a host: one takes what anybody of its kind may start, one watches what runs here. */
export async function createHostWorkers(options: {
  cluster: string;
  /** Of an agent; else what it takes is for executionMode local. */
  pool: string | undefined;
  iac: Required<Iac>;
  common: CommonOptions;
}): Promise<Worker[]> {
  const { cluster, pool, iac, common } = options;
  const queues = iacQueues(cluster);
  const { tfStartOperation, tfWatchOperation } = createHostActivities(iac.deps, iac.host);
  return Promise.all([
    Worker.create({
      ...common,
      taskQueue: pool === undefined ? queues.local : queues.pool(pool),
      activities: { tfStartOperation },
      maxConcurrentActivityTaskExecutions: STARTS_AT_ONCE,
    }),
    Worker.create({
      ...common,
      taskQueue: queues.host(iac.host.id),
      activities: { tfWatchOperation },
      maxConcurrentActivityTaskExecutions: WATCHES_AT_ONCE,
    }),
  ]);
}

/** Looks through the folders of a host now and each minute. @returns ends that */
export function keepSweeping({ deps, host }: Required<Iac>): () => void {
  let isSweeping = false;
  const sweep = async (): Promise<void> => {
    if (isSweeping) return;
    isSweeping = true;
    await sweepHost({ ...deps, host })
      .catch((error: unknown) =>
        deps.log.warn({ err: error }, 'the folders of this host are not looked through'),
      )
      .finally(() => (isSweeping = false));
  };
  void sweep();
  const timer = setInterval(() => void sweep(), SWEEP_MS);
  return () => clearInterval(timer);
}
