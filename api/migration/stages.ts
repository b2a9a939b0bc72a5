/** Phases, their conditions, and what can become of one cluster (M1.4, M1.5, M1.7). */

/** In the order in which a migration passes them. */
export const PHASES = [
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
/** One of {@link PHASES}. */
export type Phase = (typeof PHASES)[number];
/** A phase in which a migration is over. */
export type EndPhase = 'Completed' | 'Failed';
/** A phase with work, and with a condition of its own. */
export type Stage = Exclude<Phase, EndPhase>;

/** The condition of each stage, and its reason when it is True. */
export const STAGES = {
  Pending: { type: 'MigrationStarted', done: 'InstanceStarted' },
  Validating: { type: 'ResourceValidated', done: 'ResourceValidated' },
  Initializing: { type: 'ResourceInitialized', done: 'ResourceInitialized' },
  Deploying: { type: 'ResourceDeployed', done: 'ResourcesDeployed' },
  Registering: { type: 'ClusterRegistered', done: 'ClusterRegistered' },
  Rollbacking: { type: 'ResourceRolledBack', done: 'ResourceRolledBack' },
  Cleaning: { type: 'ResourceCleaned', done: 'ResourceCleaned' },
} as const satisfies Record<Stage, { type: string; done: string }>;

/** Whether a migration is over. */
export const isEndPhase = (phase: string | undefined): phase is EndPhase =>
  phase === 'Completed' || phase === 'Failed';

/** Why Validating says no. Of several, the first in this list is shown (M3.1). */
export const VALIDATION_REASONS = [
  'ResourceInvalid',
  'HubClusterInvalid',
  'ClusterNotFound',
  'ClusterConflict',
  'ClusterValidateFailed',
] as const;
/** One of {@link VALIDATION_REASONS}. */
export type ValidationReason = (typeof VALIDATION_REASONS)[number];

/** Why a stage, a step or a cluster has failed. */
export interface Failure {
  reason: ValidationReason | 'Error' | 'Timeout' | 'Cancelled';
  message: string;
}

/** What has become of a cluster. */
export const RESULTS = [
  'Pending',
  'Migrated',
  'CleanupPending',
  'RolledBack',
  'RollbackPending',
  'Untouched',
  'Deleted',
] as const;
/** One of {@link RESULTS}. */
export type Result = (typeof RESULTS)[number];

/** One cluster in the result ConfigMap. */
export interface ClusterResult {
  result: Result;
  stage?: Stage;
  reason?: string;
  message?: string;
}

/** Results by the name of the cluster. */
export type ClusterResults = Record<string, ClusterResult>;

/** Whether the cluster is on the target. */
export const hasMoved = ({ result }: ClusterResult): boolean =>
  result === 'Migrated' || result === 'CleanupPending';
/** Whether work is left for the cluster. */
export const isPending = ({ result }: ClusterResult): boolean => result.endsWith('Pending');

/** Names of the clusters that a test holds for. */
export const namesWhere = (results: ClusterResults, test: (result: ClusterResult) => boolean): string[] =>
  Object.entries(results).flatMap(([name, result]) => (test(result) ? [name] : []));

const MAX_NAMED = 5;

/** The first five of a list, and how many more there are. */
export const firstFive = (items: readonly string[], separator = ', '): string =>
  items.slice(0, MAX_NAMED).join(separator) +
  (items.length > MAX_NAMED ? `${separator}and ${items.length - MAX_NAMED} more` : '');
