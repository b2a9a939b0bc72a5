import { forEachConcurrently } from '../core/concurrency.js';
import type { MigrationInput } from './contract.js';
import type { StageDeadline } from './deadline.js';
import { createMigrationLedger, type MigrationLedger } from './ledger.js';
import {
  MIGRATION_CANCELLED,
  failAllClusters,
  type StepCallResult,
  type ClusterBatch,
  type ClusterBatchResult,
  type StepCall,
  type MigrationRunPorts,
} from './ports.js';

/** The number of clusters per child workflow, and the maximum number of concurrent children (M11.1). */
export const MIGRATION_BATCH_SIZE = 25;
const MAX_BATCHES = 12;

/** State shared by the stages of one epoch. */
export interface MigrationRunContext {
  ports: MigrationRunPorts;
  input: MigrationInput;
  ledger: MigrationLedger;
  /**
   * Resources that may exist and must be removed. Each entry is added before the step that creates the resource (M5.1).
   */
  created: Set<'credential' | 'access' | 'copies'>;
  /**
   * Clusters for which the migration's credential may be the only way to reach a hub. The credential is kept while
   * there are any (M5.4).
   */
  dependents: Set<string>;
}

export const createMigrationRunContext = (
  ports: MigrationRunPorts,
  input: MigrationInput,
): MigrationRunContext => ({
  ports,
  input,
  ledger: createMigrationLedger(ports, input.earlier?.clusters),
  created: new Set(),
  dependents: new Set(),
});

/**
 * Calls a step on the global hub. A timeout there is an outage of Drover itself and is not decisive, so the step is
 * called again once status can be written (M10.1).
 */
export async function callGlobalStep<T>(
  { ledger }: Pick<MigrationRunContext, 'ledger'>,
  deadline: StageDeadline,
  call: StepCall<T>,
): Promise<StepCallResult<T>> {
  const answer = await deadline.call(call);
  if (answer.ok || answer.failure.reason !== 'Timeout') return answer;
  await ledger.record();
  return deadline.call(call);
}

/**
 * Splits work into batches and merges their results.
 *
 * @param onProgress called with the number of finished clusters while others remain
 */
export async function runInBatches(
  { ports }: MigrationRunContext,
  work: Omit<ClusterBatch, 'number'>,
  onProgress?: (done: number) => void,
): Promise<Required<ClusterBatchResult>> {
  const batches = Array.from(
    { length: Math.ceil(work.clusters.length / MIGRATION_BATCH_SIZE) },
    (_, index) => ({
      ...work,
      number: index + 1,
      clusters: work.clusters.slice(index * MIGRATION_BATCH_SIZE, (index + 1) * MIGRATION_BATCH_SIZE),
    }),
  );
  const all: Required<ClusterBatchResult> = {
    done: [],
    failures: {},
    arrived: [],
    secured: [],
    warnings: [],
  };
  const counts = batches.map(() => 0);
  await forEachConcurrently(batches, MAX_BATCHES, async (batch) => {
    if (isForwardBatch(batch) && ports.isCancelled())
      return void Object.assign(all.failures, failAllClusters(batch.clusters, MIGRATION_CANCELLED));
    // Deploying is all or nothing, so any further copies would only have to be removed.
    if (batch.kind === 'deploy' && Object.keys(all.failures).length > 0) return;
    const count = (done: number): void => {
      counts[batch.number - 1] = done;
      const total = counts.reduce((sum, one) => sum + one, 0);
      if (total < work.clusters.length) onProgress?.(total);
    };
    // With many batches, batch completions are enough progress. Every signal would add to the history.
    const result = await ports.runBatch(batch, batches.length <= MAX_BATCHES ? count : undefined);
    count(result.done.length);
    Object.assign(all.failures, result.failures);
    for (const list of ['done', 'arrived', 'secured'] as const) all[list].push(...(result[list] ?? []));
    all.warnings.push(...(result.warnings ?? []));
  });
  return all;
}

/**
 * Whether a batch moves clusters toward the target. Cancellation stops these batches and lets the others finish (M6.1).
 */
export const isForwardBatch = ({ kind }: ClusterBatch): boolean => kind === 'deploy' || kind === 'register';
