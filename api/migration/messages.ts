/** The messages that the global hub and the agents exchange as CloudEvents, independent of the wire layout (M9.3). */
import type { MigrationStage } from './stages.js';

/** The name of the global hub in events. */
export const GLOBAL_HUB = 'global-hub';

/** A stage that agents take part in. */
export type AgentStage = Exclude<MigrationStage, 'Pending'>;

/** A hub's role in a migration. */
export type HubRole = 'source' | 'target';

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
  /** Validating on the source: the clusters that have ManifestWorks of their own. Only Drover's agent checks. */
  clustersWithWorks?: string[];
  /** The add-ons to which some of those ManifestWorks belong. */
  addonsLeft?: string[];
  /** Validating on the source: describes each KlusterletConfig that the clusters use. Only Drover's agent checks. */
  klusterletSettings?: string[];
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
