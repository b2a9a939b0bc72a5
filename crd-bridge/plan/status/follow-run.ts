import { isTerminalExecution } from '../../../api/core/phase.js';
import type { RunDescription } from '../../../temporal/runs.js';
import { findCondition } from '../../core/status/conditions.js';
import { refOf } from '../../core/object-ref.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { setProgressing } from './progressing.js';
import { applyRunReset } from './reset.js';
import { REASONS_CLEARED_BY_POLL, diagnoseOpenRun } from './stall.js';
import { executionLogFields } from '../log-fields.js';

/** Interval between progress queries to a reset run, until a worker responds. */
const RESET_POLL_MS = 5_000;
/** A live worker responds to a query within this time. */
const QUERY_TIMEOUT_MS = 3_000;

/**
 * Updates status from Temporal's description of an open run: the run was reset, is stalled, or is progressing again.
 *
 * @returns the requeue delay in milliseconds, if it is shorter than the default
 */
export async function reconcileOpenRun(
  deps: Pick<DrDeps, 'caches' | 'log' | 'runs' | 'settings' | 'writer'>,
  execution: CachedExecution,
  run: RunDescription,
): Promise<number | undefined> {
  const { caches, runs, writer } = deps;
  const doesWorkerRespond = async (): Promise<boolean> =>
    (await runs.progress(run.workflowId, { timeoutMs: QUERY_TIMEOUT_MS })) !== undefined;
  const { status } = execution;
  const progressing = findCondition(status?.conditions, 'Progressing');
  if (status?.temporal !== undefined && status.temporal.runId !== run.runId) {
    const progress = await runs.progress(run.workflowId);
    // Without a worker, the point that the run was reset to is unknown.
    if (progress === undefined) return RESET_POLL_MS;
    await writer.status(caches.executions, refOf(execution), ({ status: known }) =>
      known?.temporal === undefined || isTerminalExecution(known.phase)
        ? undefined
        : applyRunReset(known, run.runId, progress),
    );
    deps.log.warn(
      { ...executionLogFields(execution), runId: run.runId },
      'run was reset; following the new one',
    );
  }
  const { taskWaitMs } = deps.settings;
  const diagnosis = await diagnoseOpenRun(run, doesWorkerRespond, { now: Date.now(), taskWaitMs });
  switch (diagnosis.kind) {
    case 'stands': {
      const { reason, message } = diagnosis.stall;
      // A reason that a poll cannot clear, such as SealKeyUnknown, is more specific than the activity's error.
      const isExplained = progressing?.status === 'False' && !REASONS_CLEARED_BY_POLL.has(progressing.reason);
      if (reason === 'ActivityFailing' && isExplained) return undefined;
      if (progressing?.reason !== reason || progressing.message !== message)
        await setProgressing(deps, execution, { status: 'False', reason, message });
      return undefined;
    }
    case 'moves':
      if (REASONS_CLEARED_BY_POLL.has(progressing?.reason ?? ''))
        await setProgressing(deps, execution, {
          status: 'True',
          reason: 'Running',
          message: 'the run is progressing',
        });
      return diagnosis.againMs;
  }
}
