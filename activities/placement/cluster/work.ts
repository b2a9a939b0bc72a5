/** Writes the ManifestWorks that belong to a DRCluster. */
import { canonicalJson } from '../../../api/core/json.js';
import { OCM_APIS, RAMEN_LABELS } from '../../../api/placement/names.js';
import type { WriteResult } from '../../../workflows/placement/contract/activities.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient } from '../hub.js';
import { retryHubWrite } from '../retry-write.js';
import type { ManifestWork } from '../../../api/placement/types.js';

export type Manifest = Record<string, unknown>;

/** On ManifestWorks and views: the DRCluster that they belong to. */
export const DR_CLUSTER_ANNOTATION = 'drcluster.ramendr.openshift.io/drcluster-name';
export const CREATED_BY_RAMEN = { [RAMEN_LABELS.createdByRamen]: 'true' };

export const manifestsOf = (
  work: { spec: { workload?: { manifests?: Manifest[] } } } | undefined,
): Manifest[] => work?.spec.workload?.manifests ?? [];

type DeleteOption = ManifestWork['spec']['deleteOption'];

/** A Namespace holds objects of others, such as the VRGs of discovered applications, so it outlives its ManifestWork (P21.6). */
function keepNamespaces(manifests: readonly Manifest[], current: DeleteOption): DeleteOption {
  const rules = current?.selectivelyOrphans?.orphaningRules ?? [];
  const missing = manifests
    .filter(({ kind }) => kind === 'Namespace')
    .map(({ metadata }) => ({ group: '', resource: 'namespaces', name: (metadata as { name: string }).name }))
    .filter(({ resource, name }) => !rules.some((rule) => rule.resource === resource && rule.name === name));
  if (missing.length === 0 || current?.propagationPolicy === 'Orphan') return current;
  return {
    propagationPolicy: 'SelectivelyOrphan',
    selectivelyOrphans: { orphaningRules: [...rules, ...missing] },
  };
}

/**
 * Creates a ManifestWork, or replaces its manifests if they differ.
 *
 * @param build receives the current manifests, and returns the wanted ones or why there are none
 */
export function updateClusterWork(
  hub: PlacementHubClient,
  work: { drCluster: string; namespace: string; name: string; labels?: Record<string, string> },
  build: (current: readonly Manifest[]) => readonly Manifest[] | { problem: string },
): Promise<WriteResult> {
  const { namespace, name } = work;
  const marks = {
    labels: { ...CREATED_BY_RAMEN, ...work.labels },
    annotations: { [DR_CLUSTER_ANNOTATION]: work.drCluster },
  };
  return retryHubWrite(async () => {
    const found = await hub.work(namespace, name);
    if (found?.metadata.deletionTimestamp !== undefined)
      return { kind: 'Deleting', message: `ManifestWork ${namespace}/${name} is being deleted` };
    const manifests = build(manifestsOf(found));
    if ('problem' in manifests) return { kind: 'Rejected', message: manifests.problem };
    const deleteOption = keepNamespaces(manifests, found?.spec.deleteOption);
    const spec = { workload: { manifests }, deleteOption };
    if (found === undefined)
      await hub.kube.create({
        apiVersion: OCM_APIS.work,
        kind: 'ManifestWork',
        metadata: { name, namespace, ...marks },
        spec,
      });
    else if (
      canonicalJson([manifestsOf(found), found.spec.deleteOption ?? {}]) ===
      canonicalJson([manifests, deleteOption ?? {}])
    )
      return { kind: 'Unchanged' };
    else
      await hub.kube.patch(
        HUB_OBJECT_KEYS.work(namespace, name),
        { metadata: { resourceVersion: found.metadata.resourceVersion, ...marks }, spec },
        { kind: 'merge' },
      );
    return { kind: 'Written' };
  });
}
