import { mkdir } from 'node:fs/promises';
import type { KubeClient } from '../../kube/client.js';
import { findPrograms } from '../binaries/binaries.js';
import { prepareControlPlane } from './control-plane.js';
import { dataPaths, type DataPaths } from '../data/paths.js';
import { simClusterDir } from '../placement/records.js';
import { choosePorts } from '../network/ports.js';
import type { LocalProgress } from '../progress.js';
import { ProcessRunner } from '../processes/runner.js';
import { controlPlanePrograms } from '../up.js';

/** Adds an ephemeral API server without controllers to a running environment. `down` stops it too. */
export async function startBareCluster(
  name: string,
  environment: DataPaths,
  { progress, signal }: { progress: LocalProgress; signal: AbortSignal },
): Promise<{ kube: KubeClient; kubeconfig: string }> {
  const paths = dataPaths(simClusterDir(environment, name));
  await mkdir(paths.data, { recursive: true, mode: 0o700 });
  const ports = await choosePorts({
    names: ['etcd', 'etcdPeer', 'apiserver'],
    remembered: {},
    keep: () => false,
  });
  const mode = { ephemeral: true, cluster: 'embedded', temporal: 'none' };
  const runner = new ProcessRunner({
    state: { version: 1, mode, ports, processes: {} },
    paths,
    progress,
    signal,
  });
  const programs = await findPrograms({ names: controlPlanePrograms, progress, env: process.env });
  const { specs, admin } = await prepareControlPlane({ paths, ports, programs, ephemeral: true });
  await runner.ensure(specs.etcd);
  await runner.ensure(specs.apiserver);
  await runner.save();
  return { kube: admin, kubeconfig: paths.kubeconfig };
}
