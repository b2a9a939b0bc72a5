import { inLanes } from '../core/lanes.js';
import type { MigrationInput } from './contract.js';
import type { Deadline } from './deadline.js';
import { createLedger, type Ledger } from './ledger.js';
import {
  CANCELLED,
  failing,
  type Answer,
  type Batch,
  type BatchResult,
  type Call,
  type RunPorts,
} from './ports.js';

/** The number of clusters per child workflow, and the maximum number of concurrent children (M11.1). */
export const BATCH_SIZE = 25;
const MAX_BATCHES = 12;

/** State shared by the stages of one epoch. */
export interface Run {
  ports: RunPorts;
  input: MigrationInput;
  ledger: Ledger;
  /**
   * Resources that may exist and must be removed. Each entry is added before the step that creates the resource (M5.1).
   */
  created: Set<'credential' | 'access' | 'copies'>;
  /**
   * Clusters for which the migration's credential may be the only way to reach a hub. The credential is kept while
   * there are any (M5.4).
   */
  dependants: Set<string>;
}

export const openRun = (ports: RunPorts, input: MigrationInput): Run => ({
  ports,
  input,
  ledger: createLedger(ports, input.earlier?.clusters),
  created: new Set(),
  dependants: new Set(),
});

/**
 * Calls a step on the global hub. A timeout there is an outage of Drover itself and is not decisive, so the step is
 * called again once status can be written (M10.1).
 */
export async function askGlobal<T>(
  { ledger }: Pick<Run, 'ledger'>,
  deadline: Deadline,
  call: Call<T>,
): Promise<Answer<T>> {
  const answer = await deadline.ask(call);
  if (answer.ok || answer.failure.reason !== 'Timeout') return answer;
  await ledger.record();
  return deadline.ask(call);
}

/**
 * Splits work into batches and merges their results.
 *
 * @param onProgress called with the number of finished clusters while others remain
 */
export async function inBatches(
  { ports }: Run,
  work: Omit<Batch, 'number'>,
  onProgress?: (done: number) => void,
): Promise<Required<BatchResult>> {
  const batches = Array.from({ length: Math.ceil(work.clusters.length / BATCH_SIZE) }, (_, index) => ({
    ...work,
    number: index + 1,
    clusters: work.clusters.slice(index * BATCH_SIZE, (index + 1) * BATCH_SIZE),
  }));
  const all: Required<BatchResult> = { done: [], failures: {}, arrived: [], secured: [], warnings: [] };
  const counts = batches.map(() => 0);
  await inLanes(batches, MAX_BATCHES, async (batch) => {
    if (isForward(batch) && ports.isCancelled())
      return void Object.assign(all.failures, failing(batch.clusters, CANCELLED));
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
export const isForward = ({ kind }: Batch): boolean => kind === 'deploy' || kind === 'register';
