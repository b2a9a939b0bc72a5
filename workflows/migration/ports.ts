/**
 * The external dependencies of the migration logic. `temporal-ports.ts` implements them in a workflow. Tests implement
 * them in memory with their own clock, and run the same logic under thousands of schedules.
 */
import type { MigrationFailure } from '../../api/migration/stages.js';
import type { MigrationParties } from './contract-steps.js';
import type { MigrationTimes, MigrationUpdate, MigrationWarning } from './contract.js';

/** A step's return value, or the reason why it failed. */
export type StepCallResult<T> = { ok: true; value: T } | { ok: false; failure: MigrationFailure };

export interface StepCallOptions {
  /** The timeout for all attempts combined. */
  withinMs: number;
  /** Disables retries. */
  once?: boolean;
  /** Whether cancelling the migration stops the call. */
  cancellable?: boolean;
}

/** A step bound to its input. */
export type StepCall<T> = (bounds: StepCallOptions) => Promise<StepCallResult<T>>;

/** One party's steps, as a workflow calls them. */
export type StepCalls<Steps> = {
  [Name in keyof Steps]: Steps[Name] extends (input: infer Input) => infer Output
    ? (input: Input) => StepCall<Output>
    : never;
};

/** Dependencies shared by a run and its batches. */
export interface MigrationPorts {
  global: StepCalls<MigrationParties['global']>;
  source: StepCalls<MigrationParties['source']>;
  target: StepCalls<MigrationParties['target']>;
  times: MigrationTimes;
  now(): number;
  sleep(ms: number): Promise<void>;
  isCancelled(): boolean;
}

/** The work of one child workflow. */
export interface ClusterBatch {
  kind: 'deploy' | 'register' | 'withdraw' | 'rollback' | 'clean';
  /** One-based. */
  number: number;
  clusters: string[];
  /** In a rollback: the target has no copies or is not responding. */
  skipsTarget?: boolean;
}

/** The outcome of a batch. Each cluster is done, has failed, or was found to be on the target. */
export interface ClusterBatchResult {
  done: string[];
  failures: Record<string, MigrationFailure>;
  arrived?: string[];
  secured?: string[];
  warnings?: MigrationWarning[];
}

/** Dependencies that only a run needs. */
export interface MigrationRunPorts extends MigrationPorts {
  /** @param onProgress called with the number of clusters finished so far */
  runBatch(batch: ClusterBatch, onProgress?: (done: number) => void): Promise<ClusterBatchResult>;
  /** Sends a status update without waiting for it. */
  mirror(update: MigrationUpdate): void;
  /** Resolves once the update has been written. */
  record(update: MigrationUpdate): Promise<void>;
}

/** Builds every party's steps from one generic function that can call any of them. */
export function createStepCalls(
  call: (
    party: keyof MigrationParties,
    step: string,
    input: object,
    bounds: StepCallOptions,
  ) => Promise<StepCallResult<unknown>>,
): Pick<MigrationPorts, keyof MigrationParties> {
  const of = <Party extends keyof MigrationParties>(party: Party): StepCalls<MigrationParties[Party]> =>
    new Proxy({} as StepCalls<MigrationParties[Party]>, {
      get: (_, step: string) => (input: object) => (bounds: StepCallOptions) =>
        call(party, step, input, bounds),
    });
  return { global: of('global'), source: of('source'), target: of('target') };
}

export const MIGRATION_CANCELLED: MigrationFailure = {
  reason: 'Cancelled',
  message: 'the migration was cancelled',
};

/** Assigns the same failure to several clusters. */
export const failAllClusters = (
  clusters: readonly string[],
  failure: MigrationFailure,
): Record<string, MigrationFailure> => Object.fromEntries(clusters.map((name) => [name, failure]));

/** Returns the names that are in none of the other lists. */
export function namesExcept(names: readonly string[], ...others: Iterable<string>[]): string[] {
  const excluded = new Set(others.flatMap((list) => [...list]));
  return names.filter((name) => !excluded.has(name));
}
