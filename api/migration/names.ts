/** Names that migrations share with Multicluster Global Hub and Open Cluster Management, and our own beside them. */
import { GROUP } from '../core/group.js';
import type { KindName } from '../core/kind-descriptor.js';

const GLOBAL_HUB = 'global-hub.open-cluster-management.io';

/** What the kind is called. */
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

/** The kind, as a client asks for it. */
export const MIGRATION = { apiVersion: `${GLOBAL_HUB}/v1alpha1`, kind: MIGRATION_NAME.kind } as const;

/** Where migrations are served unless the bridge is told otherwise. */
export const GLOBAL_HUB_NAMESPACE = 'multicluster-global-hub';

/** Annotations of a migration. */
export const MIGRATION_ANNOTATIONS = {
  /** By a person: `rollback` or `clean` (M6.4). */
  request: `${GLOBAL_HUB}/migration-request`,
  /** By a person: namespace of the ServiceAccount on the target. */
  installNamespace: `${GLOBAL_HUB}/managed-serviceaccount-install-namespace`,
  workflowId: `${GROUP}/workflow-id`,
  runId: `${GROUP}/run-id`,
  temporal: `${GROUP}/temporal`,
  epoch: `${GROUP}/epoch`,
} as const;

/** Finalizers of a migration: ours, and the one that older releases of Global Hub left. */
export const MIGRATION_FINALIZERS = {
  own: `${GROUP}/migration-cleanup`,
  inherited: `${GLOBAL_HUB}/migration-cleanup`,
} as const;

/** Annotations of a hub's ManagedCluster on the global hub. */
export const HUB_ANNOTATIONS = {
  isHub: 'addon.open-cluster-management.io/on-multicluster-hub',
  key: `${GROUP}/hub-key`,
  transport: `${GROUP}/hub-transport`,
  protocol: `${GROUP}/hub-protocol`,
} as const;

/** Annotation on what a migration creates or claims, and label of its locks. The value begins with the migration's uid. */
export const MARK = `${GROUP}/migration`;

/** Annotations of a ManagedCluster that moves. */
export const CLUSTER_ANNOTATIONS = {
  /** What a rollback has to know, as JSON. */
  before: `${GROUP}/before`,
  migrating: `${GLOBAL_HUB}/migrating`,
  klusterletConfig: 'agent.open-cluster-management.io/klusterlet-config',
  guard: 'import.open-cluster-management.io/disable-auto-import',
  deployMode: 'import.open-cluster-management.io/klusterlet-deploy-mode',
  acceptedOn: 'open-cluster-management.io/automatically-accepted-on',
} as const;

/** Name of the Secret on the source by which klusterlets reach a target. */
export const bootstrapSecretName = (to: string): string => `bootstrap-${to}`;
/** Namespace of that Secret. */
export const BOOTSTRAP_NAMESPACE = 'multicluster-engine';
/** Name of the KlusterletConfig that hands that Secret to klusterlets. */
export const klusterletConfigName = (to: string): string => `migration-${to}`;
