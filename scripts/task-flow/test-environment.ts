/**
 * An operator with its own control plane and Temporal server, for tests, the fault harness, the benchmark and the demo.
 */
import { setMaxListeners } from 'node:events';
import { join } from 'node:path';
import { parseEpochAnnotation } from '../../api/core/epoch-annotation.js';
import type { FlowObject, Resource } from '../../api/task-flow/kind.js';
import type { Operator } from '../../api/task-flow/operator.js';
import cache from '../../examples/cache-operator/operator.js';
import type { KubeClient } from '../../kube/client.js';
import { loadKubeConfig } from '../../kube/config.js';
import { createInformer } from '../../kube/informer.js';
import type { Informer } from '../../kube/informer.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import { down, up } from '../../local/index.js';
import type { UpOptions, UpResult } from '../../local/index.js';
import { createSimulatorClient } from '../../local/oceanbase/client.js';
import type { SimulatorClient } from '../../local/oceanbase/client.js';
import type { LocalOperator } from '../../local/options.js';
import { dataPaths } from '../../local/data/paths.js';
import { isRecordedProcessAlive, readState } from '../../local/data/state.js';
import type { ProcessName } from '../../local/data/state.js';
import { systemNamespace } from '../../local/control-plane/system-namespace.js';
import { buildOperatorCrds } from '../../components/task-flow/kit/generate/crds.js';
import { buildOperatorRbac } from '../../components/task-flow/kit/generate/roles.js';
import { packageRoot } from '../../runtime/package-root.js';
import { eventually } from './eventually.js';

export interface OperatorTestEnvironment extends Pick<UpResult, 'endpoints' | 'kubeconfig'> {
  dataDir: string;
  operator: Operator;
  kube: KubeClient;
  simulator: SimulatorClient;
  /** The value of `OCEANBASE_URL`. */
  simulatorUrl: string;
  /** The operator's objects, by kind. */
  caches: ReadonlyMap<string, Informer<FlowObject>>;
  /** Every status that each object went through, and `gone`, by `<kind>/<namespace>/<name>`. */
  traces: ReadonlyMap<string, string[]>;
  pidOf(name: ProcessName): Promise<number>;
  /** Sends SIGKILL and waits for the processes to exit. */
  kill(...names: ProcessName[]): Promise<void>;
  /** Restarts the processes that have died. */
  restartDead(): Promise<unknown>;
  /** Stops the informers, and leaves the processes running. */
  stopWatching(): void;
  close(): Promise<void>;
}

/** The ID of the workflow recorded on an object, or an empty string if there is none. */
export const workflowIdOf = (object: Resource | undefined): string =>
  parseEpochAnnotation(object?.metadata ?? {})?.workflowId ?? '';

/** The example operator, in the form that `up` accepts. */
export const cacheOperator = (env: Record<string, string> = {}): LocalOperator => ({
  name: cache.name,
  program: {
    command: process.execPath,
    args: [join(packageRoot(), 'dist', 'examples', 'cache-operator', 'main.js')],
    env,
  },
  manifests: [...buildOperatorCrds(cache), ...buildOperatorRbac(cache, systemNamespace)],
});

/** Starts a test environment. By default it persists nothing to disk. */
export async function startOperatorTestEnvironment(
  operator: Operator,
  given: Omit<UpOptions, 'progress'>,
): Promise<OperatorTestEnvironment> {
  const options = { ephemeral: true, progress: () => undefined, ...given };
  const { endpoints, kubeconfig } = await up(options).catch(async (error: unknown) => {
    await down(options);
    throw error;
  });
  const kube = createKubeClient(loadKubeConfig({ file: kubeconfig }));
  const state = () => readState(dataPaths(options.dataDir).state);
  const closing = new AbortController();
  setMaxListeners(0, closing.signal);
  const traces = new Map<string, string[]>();
  const informers = [...operator.definitions.map(({ kind }) => kind), operator.rescue].map(
    ({ apiVersion, kind }) => createInformer<FlowObject>({ kube, apiVersion, kind }),
  );
  for (const informer of informers) {
    informer.onChange(({ kind, object: { metadata, status } }) => {
      const key = [informer.kind, metadata.namespace, metadata.name].join('/');
      const trace = traces.get(key) ?? [];
      const shown = kind === 'gone' ? 'gone' : status?.status;
      if (shown && trace.at(-1) !== shown) traces.set(key, [...trace, shown]);
    });
    void informer.run(closing.signal);
  }
  await Promise.all(informers.map((informer) => informer.whenSynced()));
  async function pidOf(name: ProcessName): Promise<number> {
    const record = (await state())?.processes[name];
    if (record === undefined || !(await isRecordedProcessAlive(record)))
      throw new Error(`${name} is not running`);
    return record.pid;
  }
  const simulatorPort = (await state())?.ports.oceanbase ?? 0;
  return {
    dataDir: options.dataDir,
    endpoints,
    kubeconfig,
    operator,
    kube,
    traces,
    pidOf,
    caches: new Map(informers.map((informer) => [informer.kind, informer])),
    simulator: createSimulatorClient(simulatorPort),
    simulatorUrl: `http://127.0.0.1:${simulatorPort}`,
    async kill(...names) {
      for (const name of names) process.kill(await pidOf(name), 'SIGKILL');
      for (const name of names)
        await eventually(
          `${name} to exit`,
          async () => !(await isRecordedProcessAlive((await state())?.processes[name])),
        );
    },
    restartDead: () => up(options),
    stopWatching: () => closing.abort(),
    async close() {
      closing.abort();
      await down({ ...options, graceMs: 500 });
    },
  };
}
