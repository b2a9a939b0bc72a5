/** The kinds that a migration reads and writes on hubs, typed with only the fields that it uses. */
import type { ObjectMeta } from '../core/schema.js';
import { HUB_ANNOTATIONS, MIGRATION_MARK } from './names.js';

const ocm = (group: string, version: string, kind: string): { apiVersion: string; kind: string } => ({
  apiVersion: `${group}.open-cluster-management.io/${version}`,
  kind,
});

export const HUB_KINDS = {
  cluster: ocm('cluster', 'v1', 'ManagedCluster'),
  placement: ocm('cluster', 'v1beta1', 'Placement'),
  decision: ocm('cluster', 'v1beta1', 'PlacementDecision'),
  work: ocm('work', 'v1', 'ManifestWork'),
  addon: ocm('addon', 'v1alpha1', 'ManagedClusterAddOn'),
  addonConfig: ocm('agent', 'v1', 'KlusterletAddonConfig'),
  klusterletConfig: ocm('config', 'v1alpha1', 'KlusterletConfig'),
  manager: ocm('operator', 'v1', 'ClusterManager'),
  managedAccount: ocm('authentication', 'v1beta1', 'ManagedServiceAccount'),
  observability: ocm('observability', 'v1beta1', 'ObservabilityAddon'),
  namespace: { apiVersion: 'v1', kind: 'Namespace' },
  secret: { apiVersion: 'v1', kind: 'Secret' },
  configMap: { apiVersion: 'v1', kind: 'ConfigMap' },
  account: { apiVersion: 'v1', kind: 'ServiceAccount' },
  lease: { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' },
  role: { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole' },
  binding: { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRoleBinding' },
} as const;

export interface HubObject {
  apiVersion?: string;
  kind?: string;
  metadata: Omit<ObjectMeta, 'managedFields'>;
  status?: { conditions?: { type: string; status: string; observedGeneration?: number }[] };
  [field: string]: unknown;
}

export interface ManagedCluster extends HubObject {
  spec: {
    hubAcceptsClient?: boolean;
    managedClusterClientConfigs?: { url?: string }[];
    taints?: { timeAdded?: string }[];
  };
}

/** The manifests that a hub applies to a managed cluster. */
export interface ManifestWork extends HubObject {
  spec: {
    workload?: {
      manifests?: { kind?: string; metadata?: { name?: string }; data?: Record<string, string> }[];
    };
    manifestConfigs?: { updateStrategy?: { type?: string } }[];
  };
}

export const hasTrueHubCondition = (object: HubObject | undefined, type: string): boolean =>
  object?.status?.conditions?.some((condition) => condition.type === type && condition.status === 'True') ===
  true;

/** Whether the hub has received a recent heartbeat from the cluster. */
export const isClusterAvailable = (cluster: ManagedCluster | undefined): boolean =>
  hasTrueHubCondition(cluster, 'ManagedClusterConditionAvailable');

/** Whether a ManagedCluster represents the hub itself. */
export const isLocalCluster = ({ metadata }: ManagedCluster): boolean =>
  metadata.name === 'local-cluster' || metadata.labels?.['local-cluster'] === 'true';

/** Whether a cluster is itself a hub. */
export const isHub = (cluster: ManagedCluster): boolean =>
  cluster.metadata.annotations?.[HUB_ANNOTATIONS.isHub] === 'true' || isLocalCluster(cluster);

/** Returns the UID of the migration that created or claimed an object. */
export const ownerMigrationUid = (object: Pick<HubObject, 'metadata'> | undefined): string | undefined =>
  object?.metadata.annotations?.[MIGRATION_MARK]?.split('/')[0];
