/** Migration phases, their conditions, and per-cluster results (M1.4, M1.5, M1.7). */

/** In the order in which a migration passes through them. */
export const MIGRATION_PHASES = [
  'Pending',
  'Validating',
  'Initializing',
  'Deploying',
  'Registering',
  'Rollbacking',
  'Cleaning',
  'Completed',
  'Failed',
] as const;
export type MigrationPhase = (typeof MIGRATION_PHASES)[number];
export type MigrationEndPhase = 'Completed' | 'Failed';
/** A phase that does work and has its own condition. */
export type MigrationStage = Exclude<MigrationPhase, MigrationEndPhase>;

/** Each stage's condition type, and the reason that the condition has when it is True. */
export const MIGRATION_STAGES = {
  Pending: { type: 'MigrationStarted', done: 'InstanceStarted' },
  Validating: { type: 'ResourceValidated', done: 'ResourceValidated' },
  Initializing: { type: 'ResourceInitialized', done: 'ResourceInitialized' },
  Deploying: { type: 'ResourceDeployed', done: 'ResourcesDeployed' },
  Registering: { type: 'ClusterRegistered', done: 'ClusterRegistered' },
  Rollbacking: { type: 'ResourceRolledBack', done: 'ResourceRolledBack' },
  Cleaning: { type: 'ResourceCleaned', done: 'ResourceCleaned' },
} as const satisfies Record<MigrationStage, { type: string; done: string }>;

export const isMigrationEndPhase = (phase: string | undefined): phase is MigrationEndPhase =>
  phase === 'Completed' || phase === 'Failed';

/** Reasons for Validating to fail. If several apply, the first in this list is reported (M3.1). */
export const VALIDATION_REASONS = [
  'ResourceInvalid',
  'HubClusterInvalid',
  'ClusterNotFound',
  'ClusterConflict',
  'ClusterValidateFailed',
] as const;
export type ValidationReason = (typeof VALIDATION_REASONS)[number];

/** Why a stage, a step or a cluster failed. */
export interface MigrationFailure {
  reason: ValidationReason | 'Error' | 'Timeout' | 'Cancelled';
  message: string;
}

/** The possible outcomes for a cluster. */
export const CLUSTER_OUTCOMES = [
  'Pending',
  'Migrated',
  'CleanupPending',
  'RolledBack',
  'RollbackPending',
  'Untouched',
  'Deleted',
] as const;
export type ClusterOutcome = (typeof CLUSTER_OUTCOMES)[number];

/** One cluster's entry in the result ConfigMap. */
export interface ClusterResult {
  result: ClusterOutcome;
  stage?: MigrationStage;
  reason?: string;
  message?: string;
}

/** Results by cluster name. */
export type ClusterResults = Record<string, ClusterResult>;

/** Whether the cluster is on the target. */
export const hasMoved = ({ result }: ClusterResult): boolean =>
  result === 'Migrated' || result === 'CleanupPending';
export const hasPendingWork = ({ result }: ClusterResult): boolean => result.endsWith('Pending');

export const clusterNamesWhere = (
  results: ClusterResults,
  test: (result: ClusterResult) => boolean,
): string[] => Object.entries(results).flatMap(([name, result]) => (test(result) ? [name] : []));

const MAX_NAMED = 5;

/** Joins the first five items and appends a count of the rest. */
export const formatFirstFive = (items: readonly string[], separator = ', '): string =>
  items.slice(0, MAX_NAMED).join(separator) +
  (items.length > MAX_NAMED ? `${separator}and ${items.length - MAX_NAMED} more` : '');
