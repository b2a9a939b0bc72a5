/** Entry point of the worker, which executes runs. */
import type { Client } from '@temporalio/client';
import type { Logger } from 'pino';
import { authorizePaths } from '../kube/caller.js';
import { openProfiles } from '../runtime/profiles/open-profiles.js';
import { runComponent } from '../runtime/run-program.js';
import type { ComponentContext } from '../runtime/run-program.js';
import { runWorkers } from '../runtime/temporal/run-worker.js';
import { runAgent } from './agent.js';
import { assembleWorkers } from './assemble.js';
import type { WorkerBuild } from './build.js';
import { WORKER } from './config.js';
import type { WorkerConfig } from './config.js';
import { connectWorker } from './connect.js';
import { makeBuildCurrent } from './current-build.js';
import { serveWorkerProbes } from './probes.js';

function run(context: ComponentContext<WorkerConfig>): Promise<void> {
  const pool = context.config['iac-pool'];
  return pool === undefined ? runWorker(context) : runAgent(context, pool);
}

async function runWorker({ config, log, stopped, tracing }: ComponentContext<WorkerConfig>): Promise<void> {
  const probes = await serveWorkerProbes(config, { log, tracing });
  const ending = new AbortController();
  const connected = await connectWorker(config, {
    log,
    onWait: (problem) => {
      probes.notReady([problem]);
    },
    signal: ending.signal,
    metrics: probes.metrics,
    tracing,
  });
  const { client, namespace, cluster, kube, claim } = connected;
  const profiles = await openProfiles({
    port: config['profile-port'],
    name: 'drover-worker',
    authorize: authorizePaths(kube),
    log,
  });
  const ports = [...probes.ports, ...profiles.ports];
  const { build, workers, end } = await assembleWorkers(config, { connected, ports, log, tracing });

  const shutDown = (why: string): void => {
    probes.notReady([why]);
    // Running actions may finish.
    for (const worker of workers) if (worker.getState() === 'RUNNING') worker.shutdown();
  };
  void stopped().then(() => {
    shutDown('stopping');
  });
  // Once the claim is lost, no work from another cluster's runs may start here. Running work may finish.
  let lost: Error | undefined;
  claim.lost.catch((error: Error) => {
    lost = error;
    shutDown(error.message);
  });
  probes.notReady([]);
  log.info({ cluster, namespace, server: kube.server, build: build.buildId }, 'worker is ready');
  if (build.pinsRuns && config['deployment-name'] === undefined)
    promoteBuild(client, build, { namespace, log, signal: ending.signal });
  try {
    await runWorkers(workers);
    if (lost !== undefined) throw lost;
  } finally {
    ending.abort();
    end();
    await Promise.all([probes.close(), profiles.close()]);
    // A worker that has not shut down still holds the connection.
    await connected.connection.close().catch((error: unknown) => {
      log.warn({ err: error }, 'cannot close the connection to Temporal');
    });
  }
}

/** With pinned builds, the newest build starts new runs unless an administrator has chosen another. */
function promoteBuild(
  { workflowService, options: { identity } }: Client,
  build: WorkerBuild,
  options: { namespace: string; log: Logger; signal: AbortSignal },
): void {
  makeBuildCurrent(workflowService, build, { ...options, identity }).catch((error: unknown) => {
    options.log.error({ err: error }, 'cannot make this build current, so it starts no runs');
  });
}

await runComponent({ program: WORKER, component: 'worker', run });
