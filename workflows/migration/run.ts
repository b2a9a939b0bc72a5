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

/** Clusters of one child workflow, and children at once (M11.1). */
export const BATCH_SIZE = 25;
const MAX_BATCHES = 12;

/** What the stages of one epoch share. */
export interface Run {
  ports: RunPorts;
  input: MigrationInput;
  ledger: Ledger;
  /** What may exist and has to be removed. Each entry is made before the step that creates the thing (M5.1). */
  created: Set<'credential' | 'access' | 'copies'>;
  /** Clusters for which the migration's credential may be the only way to a hub. It stays while there are any (M5.4). */
  dependants: Set<string>;
}

/** A run that has done nothing yet. */
export const openRun = (ports: RunPorts, input: MigrationInput): Run => ({
  ports,
  input,
  ledger: createLedger(ports, input.earlier?.clusters),
  created: new Set(),
  dependants: new Set(),
});

/** Asks the global hub. Its silence is our own and decides nothing: once status can be written again, it is asked anew (M10.1). */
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

/** Divides work into batches and joins their results. @param onProgress told how many clusters are done, while others are not */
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
    // Deploying is all or nothing: further copies would only have to be removed.
    if (batch.kind === 'deploy' && Object.keys(all.failures).length > 0) return;
    const count = (done: number): void => {
      counts[batch.number - 1] = done;
      const total = counts.reduce((sum, one) => sum + one, 0);
      if (total < work.clusters.length) onProgress?.(total);
    };
    // Of many batches, their ends are progress enough; every signal would add to the history.
    const result = await ports.runBatch(batch, batches.length <= MAX_BATCHES ? count : undefined);
    count(result.done.length);
    Object.assign(all.failures, result.failures);
    for (const list of ['done', 'arrived', 'secured'] as const) all[list].push(...(result[list] ?? []));
    all.warnings.push(...(result.warnings ?? []));
  });
  return all;
}

/** Whether a batch moves clusters towards the target. A cancel stops these, and lets the others finish (M6.1). */
export const isForward = ({ kind }: Batch): boolean => kind === 'deploy' || kind === 'register';
