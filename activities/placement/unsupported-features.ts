/** Collects the unsupported features of a placement's VRGs from every source that outlives a cluster (P18.3). */
import { vrgInWork } from '../../api/placement/managed-objects.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../../api/placement/names.js';
import type { ManifestWork } from '../../api/placement/types.js';
import { findUnsupportedFeature } from '../../api/placement/unsupported.js';
import { lastVrgOf, type ClusterAnswer } from '../../workflows/placement/contract-activities.js';
import type { DrpcContext } from './drpc-context.js';
import { findNewestPrimary, type S3StoreContext } from './store.js';

/**
 * Returns the unsupported feature of each cluster that has one.
 *
 * @param options.works the VRG's ManifestWorks, in the order of `scene.clusters`
 */
export async function readUnsupportedFeatures(
  stores: S3StoreContext,
  {
    scene: { clusters, names, drClusters },
    works,
    answers,
  }: {
    scene: DrpcContext;
    works: readonly (ManifestWork | undefined)[];
    answers: Record<string, ClusterAnswer>;
  },
): Promise<Record<string, string>> {
  const manifests = works.map(vrgInWork);
  const found = clusters.flatMap((cluster, index) => {
    const [answer, manifest] = [answers[cluster], manifests[index]];
    const feature =
      (answer && lastVrgOf(answer)?.unsupported) ?? (manifest && findUnsupportedFeature(manifest));
    return feature === undefined ? [] : [[cluster, feature] as const];
  });
  const silent = clusters.find((cluster) => {
    const answer = answers[cluster];
    return answer?.kind === 'Unknown' && answer.last === undefined;
  });
  // Drover's own manifests disable VolSync, so their failover never waits for the store of a lost cluster.
  const isOwn = manifests.some(
    (vrg) =>
      vrg?.metadata.annotations?.[PLACEMENT_ANNOTATIONS.token] !== undefined && vrg.spec.volSync?.disabled,
  );
  if (found.length > 0 || silent === undefined || isOwn) return Object.fromEntries(found);
  const stored = await findNewestPrimary(
    stores,
    { name: names.drpc.name, vrgNamespace: names.vrgNamespace },
    drClusters,
  );
  if (stored.kind !== 'found') return {};
  const feature = findUnsupportedFeature(stored.vrg);
  const cluster = stored.vrg.metadata.annotations?.[RAMEN_ANNOTATIONS.destinationCluster] ?? silent;
  return feature === undefined ? {} : { [cluster]: feature };
}
