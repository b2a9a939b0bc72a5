/** One local hub: an API server with its own CA and its own prefix in the global hub's etcd, plus three controllers. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeClient } from '../../kube/client.js';
import { packageRoot } from '../../runtime/package-root.js';
import { applyMissingDefinitions, applyObject, readObjects } from '../apply.js';
import { CertificateAuthority } from '../certificates.js';
import { layOutControlPlane } from '../control-plane.js';
import type { ControlPlaneOptions } from '../control-plane-options.js';
import { kubeconfig } from '../kubeconfig.js';
import type { DataPaths } from '../paths.js';
import { choosePorts, isPortFree } from '../ports.js';
import type { ProcessSpec } from '../processes.js';
import type { Progress } from '../progress.js';
import { Runner } from '../runner.js';
import { isAlive, readState, writeWhole, type State } from '../state.js';
import { AGENT_NAMESPACE, hubDefinitions, hubObjects } from './objects.js';
import { hubPaths } from './records.js';

/** A hub whose API server is running. */
export interface LocalHub {
  name: string;
  paths: DataPaths;
  ports: Record<'apiserver' | 'hubAgent' | 'hubEvents', number>;
  runner: Runner;
  admin: KubeClient;
  /** Has only the permissions in deploy/migration/hub-agent. */
  agentKubeconfig: string;
}

/**
 * Starts any of a hub's processes that are not running.
 *
 * @param global the global hub, whose etcd must be running
 * @param portOwners the owner of each port that has been chosen but may not be in use yet
 */
export async function startHub(
  name: string,
  global: ControlPlaneOptions & { progress: Progress; signal: AbortSignal | undefined },
  portOwners: Map<number, string>,
): Promise<LocalHub> {
  const paths = hubPaths(global.paths, name);
  await mkdir(paths.data, { recursive: true, mode: 0o700 });
  const mode = { ephemeral: global.ephemeral, cluster: 'embedded', temporal: 'none' };
  const before: State = (await readState(paths.state)) ?? { version: 1, mode, ports: {}, processes: {} };
  const [serverRuns, agentRuns] = await Promise.all([
    isAlive(before.processes.apiserver),
    isAlive(before.processes.hubAgent),
  ]);
  const ports = await choosePorts({
    names: ['apiserver', 'hubAgent', 'hubEvents'] as const,
    remembered: before.ports,
    async isFree(port) {
      if (!portOwners.has(port)) portOwners.set(port, name);
      return portOwners.get(port) === name && isPortFree(port);
    },
    keep: (port) => (port === 'apiserver' ? serverRuns : agentRuns),
  });
  const progress: Progress = (event) => global.progress({ ...event, subject: `${name}: ${event.subject}` });
  const runner = new Runner({ state: { ...before, mode, ports }, paths, progress, signal: global.signal });
  const { specs, admin, server } = await layOutControlPlane({
    ...global,
    paths,
    ports: { ...global.ports, ...ports },
  });
  const pki = (file: string): string => join(global.paths.pki, file);
  await runner.ensure(
    withFlags(specs.apiserver, {
      '--etcd-prefix': `/hubs/${name}`,
      '--etcd-cafile': pki('etcd-ca.crt'),
      '--etcd-certfile': pki('etcd-client.crt'),
      '--etcd-keyfile': pki('etcd-client.key'),
    }),
  );
  await applyMissingDefinitions(admin, hubDefinitions());
  await runner.ensure(
    withFlags(specs.controllerManager, {
      '--controllers': 'namespace-controller,garbage-collector-controller,serviceaccount-controller',
    }),
  );
  const agent = await readObjects(join(packageRoot(), 'deploy', 'migration', 'hub-agent'));
  for (const object of [...hubObjects(), ...agent.filter(({ kind }) => kind !== 'Deployment')])
    await applyObject(admin, object);
  return {
    name,
    paths,
    ports,
    runner,
    admin,
    agentKubeconfig: await writeAccountKubeconfig(paths, server, {
      namespace: AGENT_NAMESPACE,
      name: 'drover-hub-agent',
    }),
  };
}

function withFlags(spec: ProcessSpec, flags: Record<string, string>): ProcessSpec {
  const kept = spec.args.filter(
    (word, index) => !(word in flags) && !((spec.args[index - 1] ?? '') in flags),
  );
  // Triple the timeout, because several API servers start at once.
  return {
    ...spec,
    args: [...kept, ...Object.entries(flags).flat()],
    readyTimeoutMs: 3 * spec.readyTimeoutMs,
  };
}

/**
 * Writes a kubeconfig that authenticates as a ServiceAccount.
 *
 * @returns the path of the file
 */
export async function writeAccountKubeconfig(
  paths: DataPaths,
  server: string,
  { namespace, name }: { namespace: string; name: string },
): Promise<string> {
  const user = `system:serviceaccount:${namespace}:${name}`;
  const authority = await CertificateAuthority.open(paths.pki, 'ca');
  const pair = await authority.issue({ name, commonName: user, usage: ['client'] });
  const file = join(paths.pki, `${name}.kubeconfig`);
  await writeWhole(file, kubeconfig({ name: 'drover', server, ca: authority.certificate, user, ...pair }));
  return file;
}
