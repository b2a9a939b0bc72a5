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
import {
  chooseWorkflowId,
  listWorkflowIdForms,
  MAX_WORKFLOW_ID_LENGTH,
  type WorkflowIdForms,
} from '../core/contract-ids.js';
import type { Warning } from '../../api/core/warning.js';

/** Workflow types. */
export const MIGRATION_WORKFLOWS = {
  run: 'clusterMigration',
  batch: 'migrationBatch',
  preflight: 'migrationPreflight',
} as const;

/** The workflow ID prefix of an installation's migrations. */
export const migrationIdPrefix = (cluster: string): string => `mcm/${cluster}/`;

/** Agents accept a batch only if its ID starts with the ID of its run, so the run's ID leaves room for the rest. */
const MAX_RUN_ID_LENGTH = MAX_WORKFLOW_ID_LENGTH - '/register/99'.length;

/** The IDs that one epoch of a migration can have: see {@link WorkflowIdForms}. */
export const migrationWorkflowIdForms = (
  cluster: string,
  { namespace, name, uid }: ObjectRef,
  epoch: number,
): WorkflowIdForms =>
  listWorkflowIdForms(
    `${migrationIdPrefix(cluster)}${namespace}/${name}/${uid.slice(0, 8)}/${epoch}`,
    MAX_RUN_ID_LENGTH,
  );

/**
 * Workflow ID of one epoch of a migration (M11.1).
 *
 * @param recorded the ID in the migration's annotation
 */
export const migrationWorkflowId = (
  cluster: string,
  migration: ObjectRef,
  epoch: number,
  recorded?: string,
): string => chooseWorkflowId(migrationWorkflowIdForms(cluster, migration, epoch), recorded);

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
  /** What Global Hub's reasons cannot express. The bridge stores it in a condition of its own. */
  cause?: 'RunTerminated' | 'RunLost' | 'CannotSend' | undefined;
  message: string;
}

/** Recorded as a Warning Event. */
export interface MigrationNotice {
  reason: string;
  message: string;
}

/** A notice that reports no failure. */
export interface MigrationWarning extends MigrationNotice {
  message: Warning;
}

/** An update from a run to the bridge. */
export interface MigrationUpdate {
  phase: MigrationPhase;
  /** Every stage that this epoch has started. */
  stages: Partial<Record<MigrationStage, MigrationStageState>>;
  /** Warnings and failures since the previous update. */
  warnings: MigrationNotice[];
  /** Absent in updates that only report progress. */
  clusters?: ClusterResults;
}
