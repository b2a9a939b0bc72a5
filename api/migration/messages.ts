/** What global hub and agents tell each other by CloudEvents, whatever the layout on the wire (M9.3). */
import type { Stage } from './stages.js';

/** What the global hub calls itself in events. */
export const GLOBAL_HUB = 'global-hub';

/** A stage that agents take part in. */
export type AgentStage = Exclude<Stage, 'Pending'>;

/** What a hub is in a migration. */
export type Role = 'source' | 'target';

/** What every message has. Times are in milliseconds since the epoch. */
export interface Heading {
  sender: string;
  receiver: string;
  migrationId: string;
  time: number;
  expires?: number;
}

/** The global hub asks a hub to do its part of a stage. */
export interface Order extends Heading {
  kind: 'order';
  role: Role;
  stage: AgentStage;
  /** The other hub. Protocol `seed` does not tell a target. */
  peer?: string;
  clusters: string[];
  /** `<uid>/<epoch>`, which stays the same when the id changes (M9.7). Agents of another make ignore it. */
  run?: string;
  rollbackStage?: string;
  /** For a source. The kubeconfig is in base64. */
  placement?: string;
  kubeconfig?: string;
  /** For a target. */
  account?: { name: string; namespace?: string };
}

/** The source sends the target the objects of some clusters. */
export interface Bundle extends Heading {
  kind: 'bundle';
  /** Clusters in all bundles together. */
  total: number;
  clusters: { name: string; objects: Record<string, unknown>[] }[];
}

/** What a hub says about a stage. */
export interface Findings {
  errMessage?: string;
  managedClusters?: string[];
  clusterErrors?: Record<string, string>;
  failedClusters?: string[];
  /** This report only says which clusters have not arrived; the result of the rollback follows. */
  failedClustersReported?: boolean;
  /** The agent has started anew, and has forgotten what it was asked. */
  resync?: boolean;
}

/** A hub answers. A resync has neither id nor stage. */
export interface Report extends Heading {
  kind: 'report';
  stage?: AgentStage;
  findings: Findings;
}

/** Any of them. */
export type Message = Order | Bundle | Report;
