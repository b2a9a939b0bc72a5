/**
 * The bridge's informer caches of hub objects. A hub has thousands of large ManifestWorks and views, so only the fields
 * that the bridge reads are kept.
 */
import { isClassViewName } from '../../api/placement/cluster-classes.js';
import { isVrg, objectsInList, vrgInWork } from '../../api/placement/managed-objects.js';
import { DRPC, OCM_APIS, RAMEN_API } from '../../api/placement/names.js';
import type {
  DRCluster,
  DRPlacementControl,
  DRPolicy,
  ManagedCluster,
  ManagedClusterView,
  ManifestWork,
  Placement,
  PlacementDecision,
} from '../../api/placement/types.js';
import type { Cacheable, Informer } from '../../kube/informer.js';
import type { CacheFactory } from '../core/caches.js';
import { PLACEMENT_RULE, type PlacementRule } from '../../api/placement/placement-rule.js';
import { createDeployedClaims, type DeployedClaims } from './deployed-claims.js';
import type { KubeClient } from '../../kube/client.js';

export const createPlacementCaches = (cache: CacheFactory, kube: KubeClient): PlacementCaches => ({
  deployed: createDeployedClaims(kube),
  controls: cache<DRPlacementControl>(DRPC),
  policies: cache<DRPolicy>({ apiVersion: RAMEN_API, kind: 'DRPolicy' }),
  clusters: cache<DRCluster>({ apiVersion: RAMEN_API, kind: 'DRCluster' }),
  managed: cache<ManagedCluster>({ apiVersion: OCM_APIS.cluster, kind: 'ManagedCluster' }),
  placements: cache<Placement>({ apiVersion: OCM_APIS.placement, kind: 'Placement' }),
  decisions: cache<PlacementDecision>({
    apiVersion: OCM_APIS.placement,
    kind: 'PlacementDecision',
    trim: trimDecision,
  }),
  rules: cache<PlacementRule>({ ...PLACEMENT_RULE, trim: trimDecision, isOptional: true }),
  works: cache<ManifestWork>({ apiVersion: OCM_APIS.work, kind: 'ManifestWork', trim: trimWork }),
  views: cache<ManagedClusterView>({ apiVersion: OCM_APIS.view, kind: 'ManagedClusterView', trim: trimView }),
});

export interface PlacementCaches {
  controls: Informer<DRPlacementControl>;
  policies: Informer<DRPolicy>;
  clusters: Informer<DRCluster>;
  managed: Informer<ManagedCluster>;
  placements: Informer<Placement>;
  decisions: Informer<PlacementDecision>;
  rules: Informer<PlacementRule>;
  works: Informer<ManifestWork>;
  views: Informer<ManagedClusterView>;
  deployed: DeployedClaims;
}

const withoutManagedFields = <M extends Cacheable['metadata']>(metadata: M): M => ({
  ...metadata,
  managedFields: undefined,
});

/** Keeps only the field managers of the status, which holds the decisions. */
function trimDecision<T extends PlacementDecision | PlacementRule>(decision: T): T {
  const managedFields = (decision.metadata.managedFields ?? [])
    .filter(({ subresource }) => subresource === 'status')
    .map(({ manager }) => ({ manager }));
  return { ...decision, metadata: { ...decision.metadata, managedFields } };
}

function trimWork(work: ManifestWork): ManifestWork {
  const vrg = vrgInWork(work);
  return {
    ...work,
    metadata: withoutManagedFields(work.metadata),
    spec: { workload: { manifests: vrg === undefined ? [] : [{ ...vrg }] } },
    status: { conditions: objectsInList(work.status?.conditions).filter(({ type }) => type === 'Applied') },
  };
}

function trimView(view: ManagedClusterView): ManagedClusterView {
  const { conditions, result } = view.status ?? {};
  return {
    ...view,
    metadata: withoutManagedFields(view.metadata),
    status: {
      conditions,
      ...(isClassViewName(view.metadata.name) && { result }),
      ...(isVrg(result) && { result: { ...result, metadata: withoutManagedFields(result.metadata) } }),
    },
  };
}
