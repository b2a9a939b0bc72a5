/** The messages that the global hub and the agents exchange as CloudEvents, independent of the wire layout (M9.3). */
import type { MigrationStage } from './stages.js';

/** The name of the global hub in events. */
export const GLOBAL_HUB = 'global-hub';

/** A stage that agents take part in. */
export type AgentStage = Exclude<MigrationStage, 'Pending'>;

/** A hub's role in a migration. */
export type HubRole = 'source' | 'target';

/** An object on the source that clusters depend on, and that does not move with them (M7.3, M7.4). */
export interface ClusterDependency {
  kind: (typeof DEPENDENCY_KINDS)[number];
  /** Each cluster has its own object of this name in its namespace, except for a KlusterletConfig. */
  name: string;
  clusters: string[];
  /** The KlusterletConfig sets a proxy, which klusterlets do not use for the target during the move. */
  hasProxy?: boolean;
}

export const DEPENDENCY_KINDS = ['ManifestWork', 'ManagedClusterAddOn', 'KlusterletConfig'] as const;

/** Fields common to all messages. Times are in milliseconds since the Unix epoch. */
export interface MessageHeader {
  sender: string;
  receiver: string;
  migrationId: string;
  time: number;
  expires?: number;
}

/** A request from the global hub that a hub execute its part of a stage. */
export interface StageOrder extends MessageHeader {
  kind: 'order';
  role: HubRole;
  stage: AgentStage;
  /** The other hub. The `seed` (directional) protocol does not send it to the target. */
  peer?: string;
  clusters: string[];
  /** `<uid>/<epoch>`, which stays the same when the migration ID changes (M9.7). Third-party agents ignore it. */
  run?: string;
  rollbackStage?: string;
  /** Source only, like `kubeconfig`, which is base64-encoded. */
  placement?: string;
  kubeconfig?: string;
  /** Target only. */
  account?: { name: string; namespace?: string };
  /** Validating on the target: what to look for. Third-party agents ignore it. */
  dependencies?: ClusterDependency[];
}

/** The objects of some clusters, sent from the source to the target. */
export interface ClusterBundle extends MessageHeader {
  kind: 'bundle';
  /** The number of clusters across all bundles. */
  total: number;
  clusters: { name: string; objects: Record<string, unknown>[] }[];
}

/** The result that a hub reports for a stage. */
export interface StageFindings {
  errMessage?: string;
  managedClusters?: string[];
  /** By cluster name. Global Hub's agent also uses keys such as `<hub>/RBAC` for objects that all clusters share. */
  clusterErrors?: Record<string, string>;
  /** Validating on the source: what the clusters depend on. Only Drover's agent checks. */
  dependencies?: ClusterDependency[];
  /** Validating on the target: the part of the order's dependencies that it lacks. Only Drover's agent checks. */
  missing?: ClusterDependency[];
  failedClusters?: string[];
  /** Set on an interim report that only lists the clusters that did not register. The rollback result follows. */
  failedClustersReported?: boolean;
  /** The agent has restarted and lost its orders. */
  resync?: boolean;
}

/** A hub's response. A resync report has no migration ID or stage. */
export interface StageReport extends MessageHeader {
  kind: 'report';
  stage?: AgentStage;
  findings: StageFindings;
}

export type MigrationMessage = StageOrder | ClusterBundle | StageReport;
