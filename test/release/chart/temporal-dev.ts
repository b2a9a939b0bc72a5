/** Stands in for the storage provisioner and the kubelet of the chart's Temporal development server. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeClient } from '../../../kube/client.js';
import { findPrograms } from '../../../local/binaries/binaries.js';
import { startDetached, stopProcess, waitReady } from '../../../local/processes/processes.js';
import type { ProcessSpec } from '../../../local/processes/processes.js';
import { checkTemporal } from '../../../local/temporal-server.js';
import { recordServer } from '../../support/leftovers.js';
import { poll } from '../../support/poll.js';
import { readPod } from './components.js';
import { mountVolumes } from './volumes.js';

const NAME = 'drover-temporal-dev';

/** Waits for the server's claim and binds it to a volume. The local control plane has no controller that does this. */
export async function bindClaim(kube: KubeClient, namespace: string): Promise<void> {
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name: NAME };
  await poll(
    () => kube.get(claim),
    (found) => found !== undefined,
  );
  const volume = { accessModes: ['ReadWriteOnce'], capacity: { storage: '2Gi' } };
  await kube.create({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: NAME },
    spec: { ...volume, hostPath: { path: '/temporal' }, claimRef: { namespace, name: NAME } },
  });
  const annotations = { 'pv.kubernetes.io/bind-completed': 'yes' };
  await kube.patch(claim, { metadata: { annotations }, spec: { volumeName: NAME } }, { kind: 'merge' });
  await kube.patch(
    claim,
    { status: { ...volume, phase: 'Bound' } },
    { kind: 'merge', subresource: 'status' },
  );
}

/**
 * Starts the real server with the arguments and variables of its Deployment. Only the listening addresses differ, and
 * the volumes are below `folder`.
 */
export async function startTemporalDev(options: {
  kube: KubeClient;
  namespace: string;
  folder: string;
  ports: { grpc: number; ui: number };
}): Promise<{ kill(): Promise<void> }> {
  const { kube, namespace, folder, ports } = options;
  const { pod, container } = await readPod(kube, namespace, NAME);
  await mkdir(folder, { recursive: true });
  await mountVolumes({ kube, namespace, pod }, folder);
  const listeners: Record<string, string> = {
    '--ip=0.0.0.0': '--ip=127.0.0.1',
    '--port=7233': `--port=${ports.grpc}`,
    '--ui-port=8233': `--ui-port=${ports.ui}`,
  };
  const relocate = (text: string): string => text.replace(/(^|=)\//, `$1${folder}/`);
  const { temporal } = await findPrograms({ names: ['temporal'], progress: () => undefined });
  const spec: ProcessSpec = {
    name: 'temporal',
    command: temporal.path,
    args: container.args.map((arg) => listeners[arg] ?? relocate(arg)),
    env: Object.fromEntries(container.env.map(({ name, value = '' }) => [name, relocate(value)])),
    log: join(folder, 'temporal.log'),
    ready: async () => (await checkTemporal(`127.0.0.1:${ports.grpc}`, 'default')) === undefined,
    readyTimeoutMs: 60_000,
  };
  const record = await startDetached(spec);
  await recordServer(folder, 'temporal', record);
  await waitReady(spec, record);
  return {
    async kill() {
      await stopProcess(record, 0);
    },
  };
}
