import { isTerminalExecution } from '../../../api/core/phase.js';
import { warningEvent } from '../../../api/core/warning.js';
import type { DRPlanExecutionStatus } from '../../../api/plan/types.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { WriteResult } from '../../core/status/writer.js';
import type { CachedExecution } from '../types.js';
import { NotRecordedError } from './mirror-deps.js';
import type { MirrorDeps } from './mirror-deps.js';
import { smallestStatus } from './size-guard.js';
import { findChangedStopUnconfirmed, STOP_UNCONFIRMED } from './stop-unconfirmed.js';
import { recordProgressEvents } from './failure-events.js';
import { shareAbandonedActions } from '../preemption/abandoned.js';
import { withVerifiedCancel } from '../steering/cancel.js';
import { withLateAnswers } from './late-answers.js';

/** Writes a projection of the execution's status and records events for failed actions. */
export async function projectRun(
  deps: MirrorDeps,
  run: RunIdentity,
  apply: (
    status: DRPlanExecutionStatus,
    metadata: CachedExecution['metadata'],
  ) => DRPlanExecutionStatus | undefined,
): Promise<WriteResult<CachedExecution>> {
  const { caches, events, writer } = deps;
  let before: DRPlanExecutionStatus | undefined;
  const result = await writer.status(
    caches.executions,
    { namespace: run.namespace, name: run.name, uid: run.uid },
    ({ status, metadata }) => {
      before = status;
      if (isTerminalExecution(status?.phase)) return undefined;
      if (status?.temporal === undefined) {
        // The start of a terminating execution is never recorded, so the run must not wait for it.
        if (metadata.deletionTimestamp !== undefined) return undefined;
        throw new NotRecordedError(`the start of run ${run.namespace}/${run.name} is not recorded yet`);
      }
      const next = apply(status, metadata);
      return next && withVerifiedCancel(deps, { metadata, status }, withLateAnswers(deps, metadata, next));
    },
    { smaller: smallestStatus },
  );
  if (result.kind === 'written') {
    recordProgressEvents(events, result.object, { before, after: result.object.status });
    const unconfirmed = findChangedStopUnconfirmed(before, result.object.status ?? {});
    if (unconfirmed !== undefined) {
      events.record(result.object, {
        type: warningEvent('CommandMayRun'),
        reason: STOP_UNCONFIRMED,
        action: 'Execute',
        message: unconfirmed.message,
        key: unconfirmed.message,
      });
    }
  }
  if (result.kind !== 'gone') await shareAbandonedActions(deps, result.object);
  return result;
}
