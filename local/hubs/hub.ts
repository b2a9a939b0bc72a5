/** One local hub: an API server with its own CA and its own prefix in the global hub's etcd, plus three controllers. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeClient } from '../../kube/client.js';
import { packageRoot } from '../../runtime/package-root.js';
import { applyMissingCrds, applyObject, readObjects } from '../apply.js';
import { CertificateAuthority } from '../control-plane/certificates.js';
import { prepareControlPlane } from '../control-plane/control-plane.js';
import type { ControlPlaneOptions } from '../control-plane/options.js';
import { renderKubeconfig } from '../kubeconfig.js';
import type { DataPaths } from '../data/paths.js';
import { choosePorts, isPortFree } from '../network/ports.js';
import type { ProcessSpec } from '../processes/processes.js';
import type { LocalProgress } from '../progress.js';
import { ProcessRunner } from '../processes/runner.js';
import {
  isRecordedProcessAlive,
  readState,
  writePrivateFileAtomically,
  type LocalState,
} from '../data/state.js';
import { AGENT_NAMESPACE, buildHubCrds, buildHubObjects } from './objects.js';
import { hubPaths } from './records.js';

/** A hub whose API server is running. */
export interface LocalHub {
  name: string;
  paths: DataPaths;
  ports: Record<'apiserver' | 'hubAgent' | 'hubEvents', number>;
  runner: ProcessRunner;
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
export async function startLocalHub(
  name: string,
  global: ControlPlaneOptions & { progress: LocalProgress; signal: AbortSignal | undefined },
  portOwners: Map<number, string>,
): Promise<LocalHub> {
  const paths = hubPaths(global.paths, name);
  await mkdir(paths.data, { recursive: true, mode: 0o700 });
  const mode = { ephemeral: global.ephemeral, cluster: 'embedded', temporal: 'none' };
  const before: LocalState = (await readState(paths.state)) ?? { version: 1, mode, ports: {}, processes: {} };
  const [isServerRunning, isAgentRunning] = await Promise.all([
    isRecordedProcessAlive(before.processes.apiserver),
    isRecordedProcessAlive(before.processes.hubAgent),
  ]);
  const ports = await choosePorts({
    names: ['apiserver', 'hubAgent', 'hubEvents'] as const,
    remembered: before.ports,
    async isFree(port) {
      if (!portOwners.has(port)) portOwners.set(port, name);
      return portOwners.get(port) === name && isPortFree(port);
    },
    keep: (port) => (port === 'apiserver' ? isServerRunning : isAgentRunning),
  });
  const progress: LocalProgress = (event) =>
    global.progress({ ...event, subject: `${name}: ${event.subject}` });
  const runner = new ProcessRunner({
    state: { ...before, mode, ports },
    paths,
    progress,
    signal: global.signal,
  });
  const { specs, admin, server } = await prepareControlPlane({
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
  await applyMissingCrds(admin, buildHubCrds());
  await runner.ensure(
    withFlags(specs.controllerManager, {
      '--controllers': 'namespace-controller,garbage-collector-controller,serviceaccount-controller',
    }),
  );
  const agent = await readObjects(join(packageRoot(), 'deploy', 'migration', 'hub-agent'));
  for (const object of [...buildHubObjects(), ...agent.filter(({ kind }) => kind !== 'Deployment')])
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
  const kept = spec.args.filter((arg, index) => !(arg in flags) && !((spec.args[index - 1] ?? '') in flags));
  return { ...spec, args: [...kept, ...Object.entries(flags).flat()] };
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
  const ca = await CertificateAuthority.open(paths.pki, 'ca');
  const pair = await ca.issue({ name, commonName: user, usage: ['client'] });
  const file = join(paths.pki, `${name}.kubeconfig`);
  await writePrivateFileAtomically(
    file,
    renderKubeconfig({ name: 'drover', server, ca: ca.certificate, user, ...pair }),
  );
  return file;
}
