/** Runs components as local processes with the environment, volumes and ServiceAccounts of the chart's Deployments. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeClient } from '../../../kube/client.js';
import type { KubeObject } from '../../../kube/object.js';
import { choosePorts } from '../../../local/network/ports.js';
import { startDetached, stopProcess, waitReady } from '../../../local/processes/processes.js';
import type { ProcessSpec } from '../../../local/processes/processes.js';
import type { ProcessRecord } from '../../../local/data/state.js';
import { recordServer } from '../../support/leftovers.js';
import { servers } from '../../support/servers.js';
import { mountVolumes, type PodSpec } from './volumes.js';

type Deployment = KubeObject & { spec: { template: { spec: PodSpec } } };

/** The chart's components, and their names in a local environment. */
const PROCESS_NAMES = {
  bridge: 'bridge',
  worker: 'worker',
  server: 'server',
  console: 'console',
  'oceanbase-bridge': 'operatorBridge',
  'oceanbase-worker': 'operatorWorker',
} as const;

/** Builds the command that runs a container. Its volumes are below `folder`; `overrides` win over its variables. */
export type Launch = (pod: {
  folder: string;
  container: PodSpec['containers'][number];
  kubeconfig: string;
  overrides: Record<string, string>;
}) => Promise<Pick<ProcessSpec, 'command' | 'args' | 'env'>>;

const launchFromCheckout: Launch = ({ folder, container, kubeconfig, overrides }) =>
  Promise.resolve({
    command: process.execPath,
    args: ['--import', './dist/runtime/source-maps.js', ...container.args],
    env: {
      ...Object.fromEntries(
        container.env.map(({ name, value }) => [
          name,
          value?.startsWith('/') === true ? join(folder, value) : value,
        ]),
      ),
      // A pod's root filesystem is read-only, so the temporary folder exists only if a volume is mounted there.
      TMPDIR: join(folder, 'tmp'),
      DROVER_KUBECONFIG: kubeconfig,
      ...overrides,
    },
  });

/** Reads the pod template of a Deployment, and its first container. */
export async function readPod(
  kube: KubeClient,
  namespace: string,
  name: string,
): Promise<{ pod: PodSpec; container: PodSpec['containers'][number] }> {
  const deployment = await kube.get<Deployment>({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    namespace,
    name,
  });
  const pod = deployment?.spec.template.spec;
  const [container] = pod?.containers ?? [];
  if (pod === undefined || container === undefined) throw new Error(`no Deployment ${name}`);
  return { pod, container };
}

/** Starts a component and waits until it is ready. */
export async function startChartComponent(
  name: keyof typeof PROCESS_NAMES,
  options: {
    kube: KubeClient;
    namespace: string;
    folder: string;
    server: string;
    ca: string;
    /** The Temporal address. Default: the test environment's. */
    temporal?: string;
    /** Environment variables in addition to the Deployment's. */
    env?: Record<string, string>;
    /** Default: run the component from this checkout. */
    launch?: Launch;
  },
): Promise<{ record: ProcessRecord; healthPort: number; stop(): Promise<void> }> {
  const { kube, namespace } = options;
  const folder = join(options.folder, name);
  await mkdir(folder, { recursive: true });
  const { pod, container } = await readPod(kube, namespace, `drover-${name}`);
  const kubeconfig = join(folder, `${name}.kubeconfig`);
  await writeFile(kubeconfig, await kubeconfigOf(options, pod.serviceAccountName), { mode: 0o600 });
  const { health, webhook } = await choosePorts({
    names: ['health', 'webhook'],
    remembered: {},
    keep: () => false,
  });
  const prefix = name === 'console' ? 'DROVER_CONSOLE' : 'DROVER';
  await mountVolumes({ kube, namespace, pod }, folder);
  const { command, args, env } = await (options.launch ?? launchFromCheckout)({
    folder,
    container,
    kubeconfig,
    // Settings that must differ outside a pod, where components share a host.
    overrides: {
      TEMPORAL_ADDRESS: options.temporal ?? servers.temporal,
      DROVER_NAMESPACE: namespace,
      [`${prefix}_HEALTH_HOST`]: '127.0.0.1',
      [`${prefix}_HEALTH_PORT`]: String(health),
      ...(container.env.some((variable) => variable.name === 'DROVER_WEBHOOK_PORT') && {
        DROVER_WEBHOOK_HOST: '127.0.0.1',
        DROVER_WEBHOOK_PORT: String(webhook),
      }),
      ...options.env,
    },
  });
  const spec: ProcessSpec = {
    name: PROCESS_NAMES[name],
    command,
    args,
    env,
    log: join(folder, `${name}.log`),
    ready: async () => {
      const response = await fetch(`http://127.0.0.1:${health}/readyz`);
      if (!response.ok) throw new Error(await response.text());
      return true;
    },
    readyTimeoutMs: 60_000,
  };
  const record = await startDetached(spec);
  await recordServer(folder, spec.name, record);
  await waitReady(spec, record);
  return {
    record,
    healthPort: health,
    async stop() {
      await stopProcess(record, 5000);
    },
  };
}

async function kubeconfigOf(
  { kube, namespace, server, ca }: { kube: KubeClient; namespace: string; server: string; ca: string },
  account: string,
): Promise<string> {
  const { status } = await kube.raw<{ status: { token: string } }>({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/serviceaccounts/${account}/token`,
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} },
  });
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'chart',
    contexts: [{ name: 'chart', context: { cluster: 'chart', user: account } }],
    clusters: [
      {
        name: 'chart',
        cluster: { server, 'certificate-authority-data': Buffer.from(ca).toString('base64') },
      },
    ],
    users: [{ name: account, user: { token: status.token } }],
  });
}
