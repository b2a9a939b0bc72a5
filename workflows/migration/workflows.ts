/** The migration workflows (M11.1). They connect the migration logic to Temporal and make no decisions themselves. */
import {
  CancellationScope,
  ChildWorkflowCancellationType,
  defineQuery,
  defineSignal,
  executeChild,
  getExternalWorkflowHandle,
  isCancellation,
  ParentClosePolicy,
  setHandler,
  TemporalFailure,
  workflowInfo,
} from '@temporalio/workflow';
import type { EndPhase } from '../../api/migration/stages.js';
import { innermost } from '../core/failure.js';
import { cutSummary } from '../core/text.js';
import { carryOutBatch } from './batches.js';
import { MIGRATION_WORKFLOWS, type MigrationInput, type MigrationUpdate } from './contract.js';
import { migrateByEvents } from './event-migrate.js';
import { migrate } from './migrate.js';
import { CANCELLED, failing, type Batch, type BatchResult, type RunPorts } from './ports.js';
import { createReporter } from './reporter.js';
import { isForward, openRun } from './run.js';
import { openEventPorts, openPorts, type TemporalPorts } from './temporal-ports.js';
import { preflight } from './validating.js';

interface BatchInput extends Pick<MigrationInput, 'voucher' | 'times'> {
  batch: Batch;
  signalsProgress: boolean;
}

/** Sent from a batch to its run. It affects only status messages (M11.6). */
const batchProgress = defineSignal<[{ batch: string; done: number } | null | undefined]>('batchProgress');

const nameOf = ({ kind, number }: Batch): string => `${kind}/${number}`;

/** Runs one epoch of a migration. */
export function clusterMigration(input: MigrationInput): Promise<{ phase: EndPhase }> {
  const ports = openPorts(input);
  const reporter = createReporter(input.voucher.value);
  const run = openRun({ ...ports, ...reporter, runBatch: childBatches(ports, input) }, input);
  setHandler(defineQuery<object>('progress'), () => run.ledger.progress());
  setHandler(defineQuery<object>('clusters'), () => run.ledger.clusters);
  return CancellationScope.nonCancellable(async () => {
    const phase = await (input.voucher.value.events === undefined
      ? migrate(run)
      : migrateByEvents(run, openEventPorts(input)));
    await reporter.finish(run.ledger.end(phase));
    return { phase };
  });
}

/** Runs Validating without claiming clusters, and without an object to report to. */
export function migrationPreflight(input: MigrationInput): Promise<MigrationUpdate> {
  const ports = openPorts(input);
  const run = openRun(
    {
      ...ports,
      mirror: () => undefined,
      record: () => Promise.resolve(),
      runBatch: childBatches(ports, input),
    },
    input,
  );
  return CancellationScope.nonCancellable(async () =>
    run.ledger.end((await preflight(run)) ? 'Completed' : 'Failed'),
  );
}

/** Runs one stage for up to 25 clusters. */
export function migrationBatch(input: BatchInput): Promise<BatchResult> {
  const { batch, voucher, signalsProgress } = input;
  const ports = openPorts(input);
  const onProgress = (done: number): void => {
    if (!signalsProgress) return;
    // Ignore errors, because a terminated run does not need progress updates.
    getExternalWorkflowHandle(voucher.value.workflowId)
      .signal(batchProgress, { batch: nameOf(batch), done })
      .catch(() => undefined);
  };
  return CancellationScope.nonCancellable(() => carryOutBatch(ports, batch, onProgress));
}

function childBatches(ports: TemporalPorts, { voucher, times }: MigrationInput): RunPorts['runBatch'] {
  const listeners = new Map<string, ((done: number) => void) | undefined>();
  setHandler(batchProgress, (progress) => {
    if (progress && Number.isInteger(progress.done) && progress.done >= 0)
      listeners.get(progress.batch)?.(progress.done);
  });
  return async (batch, onProgress) => {
    const name = nameOf(batch);
    const execute = (): Promise<BatchResult> =>
      executeChild<typeof migrationBatch>(MIGRATION_WORKFLOWS.batch, {
        workflowId: `${workflowInfo().workflowId}/${name}`,
        args: [{ voucher, times, batch, signalsProgress: onProgress !== undefined }],
        parentClosePolicy: ParentClosePolicy.REQUEST_CANCEL,
        cancellationType: ChildWorkflowCancellationType.WAIT_CANCELLATION_COMPLETED,
        staticSummary: cutSummary(`${batch.kind} ${batch.clusters.join(', ')}`),
      });
    listeners.set(name, onProgress);
    try {
      return await (isForward(batch) ? ports.cancellable(execute) : execute());
    } catch (error) {
      if (!(error instanceof TemporalFailure)) throw error;
      const message = `batch ${name} ended without a result: ${innermost(error)}`;
      return {
        done: [],
        failures: failing(batch.clusters, isCancellation(error) ? CANCELLED : { reason: 'Error', message }),
      };
    } finally {
      listeners.delete(name);
    }
  };
}
