/** An agent is a worker in a pool that only runs engines on its host. It needs no Kubernetes access (T2.5). */
import { createDataConverter } from '../runtime/encryption/data-converter.js';
import type { ComponentContext } from '../runtime/run-program.js';
import { runWorkers } from '../runtime/temporal/run-worker.js';
import { connectToTemporal } from '../runtime/temporal/connect.js';
import { buildCommonWorkerOptions } from './common-options.js';
import type { WorkerConfig } from './config.js';
import { createHostWorkers, startHostSweeps, openIac } from './iac.js';
import { serveWorkerProbes } from './probes.js';

/** Serves a pool until shutdown. */
export async function runAgent(
  { config, log, stopped, tracing }: ComponentContext<WorkerConfig>,
  pool: string,
): Promise<void> {
  const probes = await serveWorkerProbes(config, { log, tracing });
  const iac = await openIac(config, { log, env: process.env });
  const cluster = config['iac-cluster'];
  if (iac?.host === undefined || cluster === undefined)
    throw new Error('an agent needs --iac-server-url, --iac-work-dir and --iac-cluster');
  const { deps, host } = iac;
  const dataConverter = await createDataConverter({
    keys: config['encryption-keys'],
    onFault: (error) => {
      log.error({ err: error }, 'cannot reload the encryption keys; continuing with the previous keys');
    },
  });
  const { connection, namespace } = await connectToTemporal();
  const common = buildCommonWorkerOptions(config, {
    connected: { connection, namespace, dataConverter },
    tracing,
  });
  const workers = await createHostWorkers({ cluster, pool, iac: { deps, host }, common });
  const endSweeping = startHostSweeps({ deps, host });
  void stopped().then(() => {
    probes.notReady(['stopping']);
    for (const worker of workers) if (worker.getState() === 'RUNNING') worker.shutdown();
  });
  probes.notReady([]);
  log.info({ cluster, namespace, pool, host: host.id }, 'agent is ready');
  try {
    await runWorkers(workers);
  } finally {
    endSweeping();
    deps.server.close();
    await probes.close();
    await connection.close().catch((error: unknown) => {
      log.warn({ err: error }, 'cannot close the connection to Temporal');
    });
  }
}
