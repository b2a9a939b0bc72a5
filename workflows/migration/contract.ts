/** The contract between the bridge, the CLI and the migration workflows. The steps are in `contract-steps.ts`. */
import type { MigrationSpec } from '../../api/migration/schema.js';
import type {
  ClusterResults,
  MigrationEndPhase,
  MigrationFailure,
  MigrationPhase,
  MigrationStage,
} from '../../api/migration/stages.js';
import type { MigrationToken } from '../../api/migration/signed-token.js';
import type { ObjectRef } from '../core/contract.js';

/** Workflow types. */
export const MIGRATION_WORKFLOWS = {
  run: 'clusterMigration',
  batch: 'migrationBatch',
  preflight: 'migrationPreflight',
} as const;

/** The workflow ID prefix of an installation's migrations. */
export const migrationIdPrefix = (cluster: string): string => `mcm/${cluster}/`;

/** Workflow ID of one epoch of a migration (M11.1). */
export const migrationWorkflowId = (
  cluster: string,
  { namespace, name, uid }: ObjectRef,
  epoch: number,
): string => `${migrationIdPrefix(cluster)}${namespace}/${name}/${uid.slice(0, 8)}/${epoch}`;

/** Task queues of a hub's agent (M8.1). The dot avoids a collision with a hub whose name ends in `-waits`. */
export function hubQueues(cluster: string, hub: string): { steps: string; waits: string } {
  const steps = `drover-hub-${cluster}-${hub}`;
  return { steps, waits: `${steps}.waits` };
}

/** Task queue of the gateway, which reaches agents through CloudEvents. */
export const gatewayQueue = (cluster: string): string => `drover-gateway-${cluster}`;

/** Timeouts of one run, in milliseconds. */
export interface MigrationTimes {
  stageMs: number;
  /** For Registering and Rollbacking, in which klusterlets switch hubs. */
  switchMs: number;
  /** For the final, deciding attempt, which starts after a deadline has passed (M4.6). */
  lastAttemptMs: number;
}

/** Input of a run. `voucher` is the signed token. */
export interface MigrationInput {
  voucher: MigrationToken;
  spec: MigrationSpec;
  times: MigrationTimes;
  /** In a later epoch: how the migration had ended. */
  earlier?: { phase: MigrationEndPhase; clusters: ClusterResults; failedIn?: MigrationStage };
}

export interface MigrationStageState {
  reason: MigrationFailure['reason'] | 'Waiting' | 'Done';
  message: string;
}

/** Recorded as a Warning Event. */
export interface MigrationWarning {
  reason: string;
  message: string;
}

/** An update from a run to the bridge. */
export interface MigrationUpdate {
  phase: MigrationPhase;
  /** Every stage that this epoch has started. */
  stages: Partial<Record<MigrationStage, MigrationStageState>>;
  /** Warnings since the previous update. */
  warnings: MigrationWarning[];
  /** Absent in updates that only report progress. */
  clusters?: ClusterResults;
}
