/** Handles runs whose workflow has closed or no longer exists (T16.3). */
import {
  ActivityFailure,
  CancellationScope,
  ChildWorkflowFailure,
  condition,
  executeChild,
  isCancellation,
} from '@temporalio/workflow';
import { WorkflowExecutionAlreadyStartedError } from '@temporalio/common';
import { isPatched } from '../../core/patches.js';
import { truncateSummary } from '../../core/text.js';
import { runChildWorkflowIds, TF_TIMES, TF_WORKFLOWS } from '../contract.js';
import type { ClosedRun, TfSettleInput } from '../contract.js';
import { hasTurn } from './queue.js';
import type { tfSettle } from './settle.js';
import { SETTLE_RETRY_MS, dropQueuedRun, refreshWorkspace } from './state.js';
import type { WorkspaceContext } from './state.js';
import { fitChildId } from '../child-id.js';

/** Verifies a report that a run's workflow has closed, and settles the operations that the run started. */
export async function settleClosedRun(workspace: WorkspaceContext, closed: ClosedRun): Promise<void> {
  const { bridge, entity, queue, settling } = workspace;
  if (settling.has(closed.run)) return;
  const confirmed = await bridge.tfConfirmClosed(entity.buildEnvelope(closed));
  if (confirmed.kind === 'alive') return;
  if (confirmed.kind === 'over') {
    dropQueuedRun(workspace, closed.run);
    return;
  }
  const { former } = confirmed;
  await refreshWorkspace(workspace);
  const { held, turn } = workspace.found.slot;
  const hasSlot = held?.kind === 'run' && held.holder === closed.run;
  const { cluster, namespace, name, uid } = entity.identity;
  settling.add(closed.run);
  const input: TfSettleInput = {
    cluster,
    workspace: { namespace, name, uid },
    closed,
    ...(confirmed.place !== undefined && { place: confirmed.place }),
    ...(hasSlot && { turn }),
    ...(former !== undefined && {
      former: { uid: former.uid },
      ...(former.turn !== undefined && { turn: former.turn }),
    }),
    times: { ...TF_TIMES, ...entity.desired().spec.times },
  };
  // A run that never had a turn has started nothing, so it is ended without checking its operations.
  settleAndEndRun(workspace, input, hasSlot || former !== undefined || hasTurn(queue, closed.run)).catch(
    (error: unknown) => {
      if (!isCancellation(error)) throw error;
    },
  );
}

async function settleAndEndRun(
  workspace: WorkspaceContext,
  input: TfSettleInput,
  hasBegun: boolean,
): Promise<void> {
  const { bridge, entity, settling, inbox } = workspace;
  const { run, name, workflowId } = input.closed;
  try {
    const result = hasBegun
      ? await withPlansStopped(workspace, input, () =>
          executeChild<typeof tfSettle>(TF_WORKFLOWS.settle, {
            workflowId: fitChildId(runChildWorkflowIds.settle(workflowId)),
            args: [input],
            staticSummary: truncateSummary(`settle ${name}`),
          }),
        )
      : {
          phase: 'failed' as const,
          reason: input.closed.how === 'lost' ? 'RunLost' : 'RunTerminated',
          message: "the run's workflow ended while it was queued; nothing was done",
        };
    const { namespace } = entity.identity;
    await bridge.tfEndRun(entity.buildEnvelope({ run: { namespace, name, uid: run }, ...result }));
    inbox.put({ kind: 'gone', run });
    inbox.put({ kind: 'look' });
  } catch (error) {
    // The run is still alive after all, or no longer exists.
    if (error instanceof ActivityFailure) return;
    const canRetry =
      error instanceof WorkflowExecutionAlreadyStartedError || error instanceof ChildWorkflowFailure;
    if (!canRetry) throw error;
    // An earlier epoch's settle workflow is still running, or this one was closed externally. Try again.
    await condition(() => false, SETTLE_RETRY_MS, { summary: 'waiting to settle again' });
    inbox.put({ kind: 'closed', closed: input.closed });
  } finally {
    settling.delete(run);
  }
}

/** Stops a run's plans while it is being settled, since they are no longer needed. Its apply is awaited (T16.3). */
async function withPlansStopped<T>(
  { bridge, entity }: WorkspaceContext,
  { closed, times }: TfSettleInput,
  work: () => Promise<T>,
): Promise<T> {
  if (!isPatched('stops-plans-of-closed-runs')) return work();
  const stop = (order: 'interrupt' | 'kill') =>
    bridge.tfStopPlans(entity.buildEnvelope({ ...closed, order }));
  await stop('interrupt');
  const scope = new CancellationScope();
  const killing = scope.run(async () => {
    await condition(() => false, times.kill, { summary: 'waiting for interrupted plans' });
    await CancellationScope.nonCancellable(() => stop('kill'));
  });
  try {
    return await work();
  } finally {
    scope.cancel();
    // Wait for a kill in flight. A failure only means that there is nothing left to kill.
    await killing.catch(() => undefined);
  }
}
