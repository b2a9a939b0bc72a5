/** What bridge, command line and workflows of migrations agree on. The steps are in `contract-steps.ts`. */
import type { MigrationSpec } from '../../api/migration/schema.js';
import type { ClusterResults, EndPhase, Failure, Phase, Stage } from '../../api/migration/stages.js';
import type { Voucher } from '../../api/migration/voucher.js';
import type { ObjectRef } from '../core/contract.js';

/** Workflow types. */
export const MIGRATION_WORKFLOWS = {
  run: 'clusterMigration',
  batch: 'migrationBatch',
  preflight: 'migrationPreflight',
} as const;

/** What the workflow ids of an installation's migrations begin with. */
export const migrationIdPrefix = (cluster: string): string => `mcm/${cluster}/`;

/** Workflow id of one epoch of a migration (M11.1). */
export const migrationWorkflowId = (
  cluster: string,
  { namespace, name, uid }: ObjectRef,
  epoch: number,
): string => `${migrationIdPrefix(cluster)}${namespace}/${name}/${uid.slice(0, 8)}/${epoch}`;

/** Task queues of a hub's agent (M8.1). The dot keeps them apart from those of a hub whose name ends in `-waits`. */
export function hubQueues(cluster: string, hub: string): { steps: string; waits: string } {
  const steps = `drover-hub-${cluster}-${hub}`;
  return { steps, waits: `${steps}.waits` };
}

/** Task queue of the gateway, which reaches agents by CloudEvents. */
export const gatewayQueue = (cluster: string): string => `drover-gateway-${cluster}`;

/** Times of one run, in milliseconds. */
export interface MigrationTimes {
  stageMs: number;
  /** For Registering and Rollbacking, in which klusterlets change their hub. */
  switchMs: number;
  /** For the attempt that begins after a deadline, and decides (M4.6). */
  lastAttemptMs: number;
}

/** Input of a run. */
export interface MigrationInput {
  voucher: Voucher;
  spec: MigrationSpec;
  times: MigrationTimes;
  /** In a further epoch: how the migration had ended. */
  earlier?: { phase: EndPhase; clusters: ClusterResults; failedIn?: Stage };
}

/** How far a stage is. */
export interface StageState {
  reason: Failure['reason'] | 'Waiting' | 'Done';
  message: string;
}

/** Something that becomes a Warning Event. */
export interface Warning {
  reason: string;
  message: string;
}

/** What a run tells the bridge. */
export interface MigrationUpdate {
  phase: Phase;
  /** All stages that this epoch has begun. */
  stages: Partial<Record<Stage, StageState>>;
  /** Since the update before. */
  warnings: Warning[];
  /** Absent in updates that only show progress. */
  clusters?: ClusterResults;
}
