/** Names shared with Multicluster Global Hub and Open Cluster Management, and Drover's own names for migrations. */
import { GROUP } from '../core/group.js';
import type { KindName } from '../core/kind-descriptor.js';

const GLOBAL_HUB = 'global-hub.open-cluster-management.io';

export const MIGRATION_NAME = {
  group: GLOBAL_HUB,
  version: 'v1alpha1',
  kind: 'ManagedClusterMigration',
  plural: 'managedclustermigrations',
  shortName: 'mcm',
  word: 'migration',
  words: 'migrations',
  scope: 'Namespaced',
} as const satisfies KindName;

export const MIGRATION = { apiVersion: `${GLOBAL_HUB}/v1alpha1`, kind: MIGRATION_NAME.kind } as const;

/** The default namespace in which the bridge serves migrations. */
export const GLOBAL_HUB_NAMESPACE = 'multicluster-global-hub';

/** The ConfigMap that records the migrations of its namespace that were used or withdrawn (M2.7). */
export const USED_REQUESTS_NAME = 'drover-used-migrations';

export const MIGRATION_ANNOTATIONS = {
  /** Set by the user to `rollback` or `clean` (M6.4). */
  request: `${GLOBAL_HUB}/migration-request`,
  /** Set by the user to the namespace of the ServiceAccount on the target. */
  installNamespace: `${GLOBAL_HUB}/managed-serviceaccount-install-namespace`,
  /** Set by the user to the losses that the migration may cause, as comma-separated `Reason:subject` entries (M7.5). */
  accept: `${GROUP}/accept`,
  /** Set by the user to the current time, to release a migration that an apply has created again (M2.7). */
  requestedAt: `${GROUP}/requested-at`,
  workflowId: `${GROUP}/workflow-id`,
  runId: `${GROUP}/run-id`,
  temporal: `${GROUP}/temporal`,
  epoch: `${GROUP}/epoch`,
} as const;

/** Drover's finalizer, and the one left by older releases of Global Hub. */
export const MIGRATION_FINALIZERS = {
  own: `${GROUP}/migration-cleanup`,
  inherited: `${GLOBAL_HUB}/migration-cleanup`,
} as const;

/** Annotations on a hub's ManagedCluster on the global hub. */
export const HUB_ANNOTATIONS = {
  isHub: 'addon.open-cluster-management.io/on-multicluster-hub',
  key: `${GROUP}/hub-key`,
  transport: `${GROUP}/hub-transport`,
  protocol: `${GROUP}/hub-protocol`,
} as const;

/**
 * The ownership mark: an annotation on objects that a migration creates or claims, and a label on its locks. The value
 * begins with the migration's UID.
 */
export const MIGRATION_MARK = `${GROUP}/migration`;

/** Annotations on a ManagedCluster that is being migrated. */
export const CLUSTER_ANNOTATIONS = {
  /** The state that a rollback needs, as JSON. */
  before: `${GROUP}/before`,
  migrating: `${GLOBAL_HUB}/migrating`,
  klusterletConfig: 'agent.open-cluster-management.io/klusterlet-config',
  guard: 'import.open-cluster-management.io/disable-auto-import',
  deployMode: 'import.open-cluster-management.io/klusterlet-deploy-mode',
  acceptedOn: 'open-cluster-management.io/automatically-accepted-on',
} as const;

/** Name of the Secret on the source that klusterlets use to reach the target. */
export const bootstrapSecretName = (to: string): string => `bootstrap-${to}`;
/** Namespace of the bootstrap Secret. */
export const BOOTSTRAP_NAMESPACE = 'multicluster-engine';
/** Name of the KlusterletConfig that delivers the bootstrap Secret to klusterlets. */
export const klusterletConfigName = (to: string): string => `migration-${to}`;
