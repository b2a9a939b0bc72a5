/**
 * The external dependencies of the migration logic. `temporal-ports.ts` implements them in a workflow. Tests implement
 * them in memory with their own clock, and run the same logic under thousands of schedules.
 */
import type { Failure } from '../../api/migration/stages.js';
import type { Parties } from './contract-steps.js';
import type { MigrationTimes, MigrationUpdate, Warning } from './contract.js';

/** A step's return value, or the reason why it failed. */
export type Answer<T> = { ok: true; value: T } | { ok: false; failure: Failure };

export interface Bounds {
  /** The timeout for all attempts combined. */
  withinMs: number;
  /** Disables retries. */
  once?: boolean;
  /** Whether canceling the migration stops the call. */
  cancellable?: boolean;
}

/** A step bound to its input. */
export type Call<T> = (bounds: Bounds) => Promise<Answer<T>>;

/** One party's steps, as a workflow calls them. */
export type Calls<Steps> = {
  [Name in keyof Steps]: Steps[Name] extends (input: infer Input) => infer Output
    ? (input: Input) => Call<Output>
    : never;
};

/** Dependencies shared by a run and its batches. */
export interface Ports {
  global: Calls<Parties['global']>;
  source: Calls<Parties['source']>;
  target: Calls<Parties['target']>;
  times: MigrationTimes;
  now(): number;
  sleep(ms: number): Promise<void>;
  isCancelled(): boolean;
}

/** The work of one child workflow. */
export interface Batch {
  kind: 'deploy' | 'register' | 'withdraw' | 'rollback' | 'clean';
  /** One-based. */
  number: number;
  clusters: string[];
  /** In a rollback: the target has no copies or is not responding. */
  skipsTarget?: boolean;
}

/** The outcome of a batch. Each cluster is done, has failed, or was found to be on the target. */
export interface BatchResult {
  done: string[];
  failures: Record<string, Failure>;
  arrived?: string[];
  secured?: string[];
  warnings?: Warning[];
}

/** Dependencies that only a run needs. */
export interface RunPorts extends Ports {
  /** @param onProgress called with the number of clusters finished so far */
  runBatch(batch: Batch, onProgress?: (done: number) => void): Promise<BatchResult>;
  /** Sends a status update without waiting for it. */
  mirror(update: MigrationUpdate): void;
  /** Resolves once the update has been written. */
  record(update: MigrationUpdate): Promise<void>;
}

/** Builds every party's steps from one generic function that can call any of them. */
export function callsOver(
  call: (party: keyof Parties, step: string, input: object, bounds: Bounds) => Promise<Answer<unknown>>,
): Pick<Ports, keyof Parties> {
  const of = <Party extends keyof Parties>(party: Party): Calls<Parties[Party]> =>
    new Proxy({} as Calls<Parties[Party]>, {
      get: (_, step: string) => (input: object) => (bounds: Bounds) => call(party, step, input, bounds),
    });
  return { global: of('global'), source: of('source'), target: of('target') };
}

export const CANCELLED: Failure = { reason: 'Cancelled', message: 'the migration was canceled' };

/** Assigns the same failure to several clusters. */
export const failing = (clusters: readonly string[], failure: Failure): Record<string, Failure> =>
  Object.fromEntries(clusters.map((name) => [name, failure]));

/** Returns the names that are in none of the other lists. */
export function without(names: readonly string[], ...others: Iterable<string>[]): string[] {
  const excluded = new Set(others.flatMap((list) => [...list]));
  return names.filter((name) => !excluded.has(name));
}
