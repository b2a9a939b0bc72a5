/** Runs the chart's OceanBase operator against the simulator. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { parseKubeconfig } from '../../../local/kubeconfig.js';
import {
  startDetached,
  stopProcess,
  waitReady,
  type ProcessSpec,
} from '../../../local/processes/processes.js';
import { respondsOk } from '../../../local/network/responds-ok.js';
import type { ProcessRecord } from '../../../local/data/state.js';
import { reservePort } from '../../../scripts/test-port.js';
import { recordServer } from '../../support/leftovers.js';
import type { ChartCluster } from './cluster.js';
import { startChartComponent, type Launch } from './components.js';

/** Starts the simulator, the bridge and the worker, until the end of the test. */
export async function startChartOperator(
  cluster: ChartCluster,
  {
    terminate,
    ...options
  }: {
    namespace: string;
    env?: Record<string, string>;
    launch?: Launch;
    /** Stops a process that `launch` has started. */
    terminate?: (record: ProcessRecord) => Promise<void>;
  },
): Promise<void> {
  const { server, ca } = parseKubeconfig(await readFile(cluster.kubeconfig, 'utf8'));
  // Without the URL, the worker would connect to the made-up addresses of the simulated Pods.
  const env = { ...options.env, OCEANBASE_URL: await startSimulator(cluster) };
  for (const name of ['oceanbase-bridge', 'oceanbase-worker'] as const) {
    const component = await startChartComponent(name, {
      ...options,
      kube: cluster.kube,
      folder: cluster.release,
      server,
      ca,
      env,
    });
    onTestFinished(() => terminate?.(component.record) ?? component.stop());
  }
}

/** Applies the example clusters and tenants, waits until they are ready, and returns the roles of the tenants. */
export async function createExampleTenants(cluster: ChartCluster): Promise<string[]> {
  const kubectl = (args: string): Promise<string> => cluster.shell(`kubectl ${args}`, 'examples/oceanbase');
  for (const file of ['clusters.yaml', 'tenants.yaml']) await kubectl(`apply -f ${file}`);
  await kubectl('wait obclusters,obtenants --all --for=condition=Ready --timeout 300s');
  return (await kubectl("get obtenants -o jsonpath='{.items[*].status.tenantRole}'")).split(' ').sort();
}

async function startSimulator({ kubeconfig, release }: ChartCluster): Promise<string> {
  const port = String(await reservePort());
  const url = `http://127.0.0.1:${port}`;
  const flags = ['--kubeconfig', kubeconfig, '--port', port, '--journal', join(release, 'oceanbase.jsonl')];
  const spec: ProcessSpec = {
    name: 'oceanbase',
    command: process.execPath,
    args: ['dist/programs/oceanbase-simulator.js', ...flags],
    log: join(release, 'oceanbase.log'),
    ready: () => respondsOk(`${url}/readyz`),
    readyTimeoutMs: 60_000,
  };
  const record = await startDetached(spec);
  onTestFinished(async () => void (await stopProcess(record, 5000)));
  await recordServer(release, spec.name, record);
  await waitReady(spec, record);
  return url;
}
