import { HUB_KINDS, type HubObject } from '../../../../api/migration/hub-kinds.js';
import type { ClusterDependency } from '../../../../api/migration/messages.js';
import { forEachClusterInParallel } from '../each-cluster.js';
import { ifInstalled, iterateHubObjects, type HubStepContext } from '../hub.js';

const isUsable = (object: HubObject | undefined): boolean =>
  object !== undefined && object.metadata.deletionTimestamp === undefined;

/** Narrows the source's dependencies to the clusters for which the target has no object of that name (M7.3, M7.4). */
export async function findMissingDependencies(
  context: HubStepContext,
  dependencies: readonly ClusterDependency[],
): Promise<ClusterDependency[]> {
  const exists = async (key: Parameters<HubStepContext['kube']['get']>[0]): Promise<boolean> =>
    isUsable(await ifInstalled(context.kube.get<HubObject>(key)));
  const works = await listWorks(context, dependencies);
  const missing: ClusterDependency[] = [];
  for (const dependency of dependencies) {
    const { kind, name } = dependency;
    if (kind === 'KlusterletConfig' && (await exists({ ...HUB_KINDS.klusterletConfig, name }))) continue;
    const served = new Set(
      dependency.clusters.filter((one) => kind === 'ManifestWork' && works.has(`${one}/${name}`)),
    );
    if (kind === 'ManagedClusterAddOn')
      await forEachClusterInParallel(context, dependency.clusters, async (namespace) => {
        if (await exists({ ...HUB_KINDS.addon, namespace, name })) served.add(namespace);
      });
    const clusters = dependency.clusters.filter((cluster) => !served.has(cluster));
    if (clusters.length > 0) missing.push({ ...dependency, clusters });
  }
  return missing;
}

/** Returns `namespace/name` of the ManifestWorks, with one request for each cluster. */
async function listWorks(
  context: HubStepContext,
  dependencies: readonly ClusterDependency[],
): Promise<Set<string>> {
  const namespaces = dependencies.flatMap(({ kind, clusters }) => (kind === 'ManifestWork' ? clusters : []));
  const works = new Set<string>();
  await forEachClusterInParallel(context, [...new Set(namespaces)], async (namespace) => {
    for await (const work of iterateHubObjects(context, HUB_KINDS.work, { namespace, metadataOnly: true }))
      if (isUsable(work)) works.add(`${namespace}/${work.metadata.name}`);
  });
  return works;
}
