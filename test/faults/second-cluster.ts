/**
 * A second cluster that shares the Temporal namespace of the first. It has its own API server, etcd prefix, bridge and
 * worker.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pollFor } from '../support/poll.js';
import { clusterId } from '../../api/core/cluster-id.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import type { KubeClient } from '../../kube/client.js';
import { readClusterUid } from '../../kube/cluster-id.js';
import { loadKubeConfig } from '../../kube/config.js';
import { applyCrds, readObjects } from '../../local/apply.js';
import { renderKubeconfig, parseKubeconfig } from '../../local/kubeconfig.js';
import { startDetached, stopProcess, waitReady } from '../../local/processes/processes.js';
import type { ProcessSpec } from '../../local/processes/processes.js';
import { isPortFree } from '../../local/network/ports.js';
import { writePrivateFileAtomically } from '../../local/data/state.js';
import { createUnderFaults } from './retry.js';
import type { SystemUnderTest } from './system-under-test.js';
import { createTenant } from './tenant.js';

export interface SecondCluster {
  kube: KubeClient;
  cluster: string;
  stop(): Promise<void>;
}

export async function startSecondCluster(system: SystemUnderTest): Promise<SecondCluster> {
  let port = 22_000;
  while (!(await isPortFree(port))) port += 11;
  const own = parseKubeconfig(await readFile(system.kubeconfig, 'utf8'));
  const server = `https://127.0.0.1:${port}`;
  const file = join(system.root, 'second.kubeconfig');
  await writePrivateFileAtomically(file, renderKubeconfig({ name: 'second', user: 'admin', ...own, server }));
  const kube = createKubeClient(loadKubeConfig({ file }));
  const [command = '', ...args] = system.apiserverCommand;
  const spec: ProcessSpec = {
    name: 'apiserver',
    command,
    args: [...withOption(args, '--secure-port', String(port)), '--etcd-prefix', '/second'],
    env: { KUBECONFIG: undefined },
    log: join(system.root, 'logs', 'second-apiserver.log'),
    ready: async () => {
      await kube.text({ method: 'GET', path: '/readyz', timeoutMs: 2000 }, 1000);
      return true;
    },
    readyTimeoutMs: 180_000,
  };
  const record = await startDetached(spec);
  const instances: Awaited<ReturnType<SystemUnderTest['add']>>[] = [];
  const stop = async (): Promise<void> => {
    for (const instance of instances) await system.remove(instance);
    await stopProcess(record, 10_000);
  };
  try {
    await waitReady(spec, record);
    await applyCrds(kube, await readObjects('deploy/crds'));
    for (const name of ['faults', 'default']) {
      await createUnderFaults(() => kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }));
    }
    await createTenant(kube, 'faults');
    const uid = await pollFor(
      'the second cluster has its system namespace',
      () => readClusterUid(kube).catch(() => undefined),
      60_000,
    );
    for (const role of ['bridge', 'worker'] as const) {
      instances.push(await system.add(role, {}, { ...own, server }));
    }
    return { kube, cluster: clusterId(uid), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Sets the value of a `--name value` option in an argument list. */
function withOption(args: readonly string[], name: string, value: string): string[] {
  const at = args.indexOf(name);
  if (at < 0) return [...args, name, value];
  return [...args.slice(0, at + 1), value, ...args.slice(at + 2)];
}
