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
import type { MigrationEndPhase } from '../../api/migration/stages.js';
import { rootCauseMessage } from '../core/failure.js';
import { truncateSummary } from '../core/text.js';
import { executeMigrationBatch } from './batches.js';
import { MIGRATION_WORKFLOWS, type MigrationInput, type MigrationUpdate } from './contract.js';
import { migrateByEvents } from './event-migrate.js';
import { runMigrationEpoch } from './migrate.js';
import {
  MIGRATION_CANCELLED,
  failAllClusters,
  type ClusterBatch,
  type ClusterBatchResult,
  type MigrationRunPorts,
} from './ports.js';
import { createMigrationReporter } from './reporter.js';
import { isForwardBatch, createMigrationRunContext } from './run.js';
import { createEventPorts, createTemporalPorts, type TemporalPorts } from './temporal-ports.js';
import { runPreflightChecks } from './validating.js';

interface BatchInput extends Pick<MigrationInput, 'voucher' | 'times'> {
  batch: ClusterBatch;
  signalsProgress: boolean;
}

/** Sent from a batch to its run. It affects only status messages (M11.6). */
const batchProgress = defineSignal<[{ batch: string; done: number } | null | undefined]>('batchProgress');

const batchName = ({ kind, number }: ClusterBatch): string => `${kind}/${number}`;

/** Runs one epoch of a migration. */
export function clusterMigration(input: MigrationInput): Promise<{ phase: MigrationEndPhase }> {
  const ports = createTemporalPorts(input);
  const reporter = createMigrationReporter(input.voucher.value);
  const run = createMigrationRunContext(
    { ...ports, ...reporter, runBatch: createBatchRunner(ports, input) },
    input,
  );
  setHandler(defineQuery<object>('progress'), () => run.ledger.progress());
  setHandler(defineQuery<object>('clusters'), () => run.ledger.clusters);
  return CancellationScope.nonCancellable(async () => {
    const phase = await (input.voucher.value.events === undefined
      ? runMigrationEpoch(run)
      : migrateByEvents(run, createEventPorts(input)));
    await reporter.finish(run.ledger.end(phase));
    return { phase };
  });
}

/** Runs Validating without claiming clusters, and without an object to report to. */
export function migrationPreflight(input: MigrationInput): Promise<MigrationUpdate> {
  const ports = createTemporalPorts(input);
  const run = createMigrationRunContext(
    {
      ...ports,
      mirror: () => undefined,
      record: () => Promise.resolve(),
      runBatch: createBatchRunner(ports, input),
    },
    input,
  );
  return CancellationScope.nonCancellable(async () =>
    run.ledger.end((await runPreflightChecks(run)) ? 'Completed' : 'Failed'),
  );
}

/** Runs one stage for up to 25 clusters. */
export function migrationBatch(input: BatchInput): Promise<ClusterBatchResult> {
  const { batch, voucher, signalsProgress } = input;
  const ports = createTemporalPorts(input);
  const onProgress = (done: number): void => {
    if (!signalsProgress) return;
    // Ignore errors, because a terminated run does not need progress updates.
    getExternalWorkflowHandle(voucher.value.workflowId)
      .signal(batchProgress, { batch: batchName(batch), done })
      .catch(() => undefined);
  };
  return CancellationScope.nonCancellable(() => executeMigrationBatch(ports, batch, onProgress));
}

function createBatchRunner(
  ports: TemporalPorts,
  { voucher, times }: MigrationInput,
): MigrationRunPorts['runBatch'] {
  const listeners = new Map<string, ((done: number) => void) | undefined>();
  setHandler(batchProgress, (progress) => {
    if (progress && Number.isInteger(progress.done) && progress.done >= 0)
      listeners.get(progress.batch)?.(progress.done);
  });
  return async (batch, onProgress) => {
    const name = batchName(batch);
    const execute = (): Promise<ClusterBatchResult> =>
      executeChild<typeof migrationBatch>(MIGRATION_WORKFLOWS.batch, {
        workflowId: `${workflowInfo().workflowId}/${name}`,
        args: [{ voucher, times, batch, signalsProgress: onProgress !== undefined }],
        parentClosePolicy: ParentClosePolicy.REQUEST_CANCEL,
        cancellationType: ChildWorkflowCancellationType.WAIT_CANCELLATION_COMPLETED,
        staticSummary: truncateSummary(`${batch.kind} ${batch.clusters.join(', ')}`),
      });
    listeners.set(name, onProgress);
    try {
      return await (isForwardBatch(batch) ? ports.cancellable(execute) : execute());
    } catch (error) {
      if (!(error instanceof TemporalFailure)) throw error;
      const message = `batch ${name} ended without a result: ${rootCauseMessage(error)}`;
      return {
        done: [],
        failures: failAllClusters(
          batch.clusters,
          isCancellation(error) ? MIGRATION_CANCELLED : { reason: 'Error', message },
        ),
      };
    } finally {
      listeners.delete(name);
    }
  };
}
