import { KubeError } from '../kube/error.js';
import type { TypedObject } from '../kube/object.js';
import { applyCrds, readObjects, wouldApplyChange } from './apply.js';
import type { UpOptions } from './options.js';
import { backUpForeignKubeconfig, writeOwnKubeconfig } from './own-kubeconfig.js';
import type { DataPaths } from './data/paths.js';
import type { UserCluster } from './user-cluster.js';

/**
 * Applies missing or outdated CRDs to the user's own cluster, and writes the kubeconfig for the bridge and the worker.
 *
 * @throws Error if the cluster rejects the credentials, or the user does not confirm the change
 */
export async function prepareUserCluster(
  options: UpOptions,
  cluster: UserCluster,
  paths: DataPaths,
): Promise<void> {
  await verifyAccess(cluster);
  const crds = await findChangedCrds(options, cluster);
  if (crds.length > 0) {
    const names = crds.map(({ metadata }) => metadata.name).join(', ');
    const what = `applying the CRDs ${names} to context ${cluster.context} (${cluster.server})`;
    if (options.confirm !== undefined && !(await options.confirm(what))) {
      throw new Error(`not confirmed: ${what}; nothing was changed`);
    }
    options.progress({ kind: 'notice', subject: 'cluster', message: what });
    await applyCrds(cluster.kube, crds);
  }
  await backUpForeignKubeconfig(paths, options.progress, cluster.kubeconfig);
  await writeOwnKubeconfig(paths, cluster.kubeconfig);
}

async function verifyAccess({ kube, context, server }: UserCluster): Promise<void> {
  try {
    await kube.raw({ method: 'GET', path: '/version' });
  } catch (error) {
    if (!(error instanceof KubeError) || error.code === 0) throw error;
    throw new Error(
      `the cluster of context ${context} (${server}) returned ${error.code}: ${error.message}; ` +
        `check the kubeconfig's credentials`,
      { cause: error },
    );
  }
}

/** Returns the CRDs that an apply would create or change. */
async function findChangedCrds(
  { crdDir, progress }: UpOptions,
  { kube }: UserCluster,
): Promise<TypedObject[]> {
  const changed: TypedObject[] = [];
  for (const crd of crdDir === undefined ? [] : await readObjects(crdDir)) {
    const change = await wouldApplyChange(kube, crd);
    if (change === 'yes') changed.push(crd);
    if (change === 'forbidden') {
      progress({
        kind: 'notice',
        subject: 'cluster',
        message: `${crd.metadata.name} is installed, but these credentials may not change it; using it as is`,
      });
    }
  }
  return changed;
}
