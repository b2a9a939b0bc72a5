/**
 * All that the decisions of a migration need from outside. `temporal-ports.ts` provides it in a workflow; tests provide it in
 * memory, with a clock of their own, and run the same decisions under thousands of schedules.
 */
import type { Failure } from '../../api/migration/stages.js';
import type { Parties } from './contract-steps.js';
import type { MigrationTimes, MigrationUpdate, Warning } from './contract.js';

/** What a step gave, or why it gave nothing. */
export type Answer<T> = { ok: true; value: T } | { ok: false; failure: Failure };

/** The limits of one call of a step. */
export interface Bounds {
  /** For all its attempts together. */
  withinMs: number;
  /** One attempt only. */
  once?: boolean;
  /** A cancel stops it. */
  cancellable?: boolean;
}

/** A step with its input, ready to be called. */
export type Call<T> = (bounds: Bounds) => Promise<Answer<T>>;

/** The steps of a party, as a workflow calls them. */
export type Calls<Steps> = {
  [Name in keyof Steps]: Steps[Name] extends (input: infer Input) => infer Output
    ? (input: Input) => Call<Output>
    : never;
};

/** What a run and its batches both need. */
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
  /** From 1. */
  number: number;
  clusters: string[];
  /** In a rollback: the target has no copies, or does not answer. */
  skipsTarget?: boolean;
}

/** What a batch has achieved. Each of its clusters is done, has a failure, or has turned out to be on the target. */
export interface BatchResult {
  done: string[];
  failures: Record<string, Failure>;
  arrived?: string[];
  secured?: string[];
  warnings?: Warning[];
}

/** What only a run needs. */
export interface RunPorts extends Ports {
  /** @param onProgress told how many of its clusters are done so far */
  runBatch(batch: Batch, onProgress?: (done: number) => void): Promise<BatchResult>;
  /** Sends an update towards status without waiting. */
  mirror(update: MigrationUpdate): void;
  /** Returns when the update is written. */
  record(update: MigrationUpdate): Promise<void>;
}

/** The steps of all parties over one function that calls any of them. */
export function callsOver(
  call: (party: keyof Parties, step: string, input: object, bounds: Bounds) => Promise<Answer<unknown>>,
): Pick<Ports, keyof Parties> {
  const of = <Party extends keyof Parties>(party: Party): Calls<Parties[Party]> =>
    new Proxy({} as Calls<Parties[Party]>, {
      get: (_, step: string) => (input: object) => (bounds: Bounds) => call(party, step, input, bounds),
    });
  return { global: of('global'), source: of('source'), target: of('target') };
}

/** The failure of what a cancel has stopped. */
export const CANCELLED: Failure = { reason: 'Cancelled', message: 'the migration was cancelled' };

/** The same failure for several clusters. */
export const failing = (clusters: readonly string[], failure: Failure): Record<string, Failure> =>
  Object.fromEntries(clusters.map((name) => [name, failure]));

/** The names that are in none of the other lists. */
export function without(names: readonly string[], ...others: Iterable<string>[]): string[] {
  const excluded = new Set(others.flatMap((list) => [...list]));
  return names.filter((name) => !excluded.has(name));
}
