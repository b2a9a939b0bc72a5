/** Runs bridges and workers as processes, and restarts them when they exit, as a Deployment would. */
import { join } from 'node:path';
import { childSpec } from '../../../local/processes/children.js';
import { down, up } from '../../../local/index.js';
import { dataPaths } from '../../../local/data/paths.js';
import { choosePorts } from '../../../local/network/ports.js';
import type { PortName } from '../../../local/data/state.js';
import { superviseProcess } from '../../faults/supervised.js';
import type { SupervisedProcess } from '../../faults/supervised.js';
import { recordServer } from '../../support/leftovers.js';

export const REPLICA_ROLES = ['bridge', 'worker'] as const;
export type ReplicaRole = (typeof REPLICA_ROLES)[number];

export interface Replicas {
  kubeconfig: string;
  temporal: string;
  of(role: ReplicaRole): SupervisedProcess[];
  close(): Promise<void>;
}

/** Starts a control plane, Temporal, and `count` bridges and workers. */
export async function startReplicas(options: {
  dataDir: string;
  count: number;
  log: (line: string) => void;
}): Promise<Replicas> {
  const { dataDir, count, log } = options;
  const paths = dataPaths(dataDir);
  // Without a Service, the webhook has a single address and would be unavailable whenever its bridge is killed.
  const { endpoints, kubeconfig } = await up({
    dataDir,
    ephemeral: true,
    crdDir: 'deploy/crds',
    webhook: false,
    progress: () => undefined,
  });

  async function start(role: ReplicaRole, index: number): Promise<SupervisedProcess> {
    const name = `${role}-${index + 1}`;
    const names = [`${role}Metrics`, `${role}Health`] as const;
    const ports = await choosePorts({ names, remembered: {}, keep: () => false });
    const program = role === 'bridge' ? 'crd-bridge' : 'worker';
    const spec = childSpec(
      role,
      { command: process.execPath, args: [`dist/programs/${program}.js`] },
      {
        kubeconfig: join(paths.pki, `${role}.kubeconfig`),
        temporal: endpoints.temporal,
        namespace: endpoints.temporalNamespace,
        embedded: true,
        webhook: false,
        paths,
        ports: ports as Record<PortName, number>,
      },
    );
    const supervised = superviseProcess(
      { ...spec, log: join(paths.logs, `${name}.log`) },
      {
        log,
        label: name,
        started: (record) =>
          void recordServer(join(paths.root, 'instances', name), role, record).catch(() => undefined),
      },
    );
    await supervised.whenReady();
    return supervised;
  }

  const started: Record<ReplicaRole, SupervisedProcess[]> = { bridge: [], worker: [] };
  const close = async (): Promise<void> => {
    await Promise.all(REPLICA_ROLES.flatMap((role) => started[role].map((child) => child.stop())));
    await down({ dataDir, progress: () => undefined });
  };
  try {
    for (let index = 0; index < count; index += 1)
      for (const role of REPLICA_ROLES) started[role].push(await start(role, index));
  } catch (error) {
    await close();
    throw error;
  }
  return { kubeconfig, temporal: endpoints.temporal, of: (role) => started[role], close };
}
