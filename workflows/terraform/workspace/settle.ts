import { CancellationScope, workflowInfo } from '@temporalio/workflow';
import { operationId } from '../../../api/terraform/operation/terms.js';
import { recordActivities, serverActivities } from '../activities.js';
import { summarizeInDoubt } from '../run/resources.js';
import { releaseWorkspaceSlot } from '../run/turn.js';
import type { ClosedRun, TfOperationInput, TfSettleInput, TfSettleResult } from '../contract.js';
import type { OperationEndUpdate } from '../contract/activities.js';
import { checkSettleOrigin } from '../run/origin.js';
import { followOperation, followRecord } from '../follow.js';

/** The maximum number of plans that a run can have started. */
const MAX_PLANS = 3;

/**
 * Ends a run that no longer has a workflow. Operations that have not started are revoked. Started ones are followed
 * until they end, so that their state is saved. Then the slot is released (T16.3).
 */
export async function tfSettle(input: TfSettleInput): Promise<TfSettleResult> {
  checkSettleOrigin(input);
  return CancellationScope.nonCancellable(async () => {
    const applied = await settleOperation(input, operationId(input.closed.run, { kind: 'apply' }));
    for (let n = 1; n <= MAX_PLANS; n += 1) {
      const end = await settleOperation(input, operationId(input.closed.run, { kind: 'plan', n }));
      if (end === undefined) break;
    }
    if (input.turn !== undefined) {
      await releaseWorkspaceSlot({ cluster: input.cluster, run: input.closed.run, turn: input.turn });
    }
    return buildSettleResult(input, applied);
  });
}

/** Returns how an operation ended, or undefined if it did not start and never will. */
async function settleOperation(
  input: TfSettleInput,
  operation: string,
): Promise<OperationEndUpdate | undefined> {
  const { cluster, closed, times, place } = input;
  const { run } = closed;
  const reason = `its run was ${describeClosure(closed)}`;
  const { tfRevoke } = serverActivities(input, `revoke ${operation}`);
  if ((await tfRevoke({ run, operation, reason })).kind === 'revoked') return undefined;
  const task: TfOperationInput = {
    cluster,
    parent: workflowInfo().workflowId,
    settledRun: closed.workflowId,
    operation,
    run,
    times,
    place: place ?? { mode: 'local' },
  };
  const ignore = (): void => undefined;
  const { tfWatchRecord } = recordActivities(input, 0);
  const { end } = await tfWatchRecord({ run, operation, revision: 0, place: task.place, waitMs: 0 });
  if (end !== undefined) return end;
  // Use the workflow ID that the run would have used, because that workflow may already be running.
  return place === undefined
    ? followRecord(task, ignore)
    : followOperation(`${closed.workflowId}/${operation.slice(run.length + 1)}`, task, ignore);
}

function describeClosure({ how }: ClosedRun): string {
  switch (how) {
    case 'terminated':
      return 'terminated';
    case 'failed':
      return 'ended by a failure';
    case 'timedOut':
      return 'ended by a timeout';
    case 'lost':
      return 'lost';
  }
}

function buildSettleResult(
  { closed, former }: TfSettleInput,
  apply: OperationEndUpdate | undefined,
): TfSettleResult {
  const hasStarted = apply?.verdict.kind === 'apply';
  // A re-created workspace starts without a state, so it does not include this run's changes.
  const isReplaced = former !== undefined && hasStarted;
  const reason = isReplaced ? 'WorkspaceReplaced' : closed.how === 'lost' ? 'RunLost' : 'RunTerminated';
  const what = isReplaced
    ? `the workspace was deleted and re-created during the run: the changes are in the state of the former workspace, uid ${former.uid}, which drover-server keeps; adopt it with "drover tf adopt"; the run's workflow was ${describeClosure(closed)}`
    : `the run's workflow was ${describeClosure(closed)}`;
  if (apply === undefined || apply.verdict.kind !== 'apply')
    return { phase: 'failed', reason, message: `${what}; nothing was applied` };
  const { verdict } = apply.verdict;
  switch (verdict.phase) {
    case 'apply_unknown':
      return {
        phase: 'apply_unknown',
        reason: isReplaced ? reason : verdict.reason,
        message: `${what}; ${verdict.message}`,
        inDoubt: summarizeInDoubt(apply.inDoubt),
      };
    case 'applied':
      return {
        phase: 'failed',
        reason,
        message: `${what}; its apply ran to completion, and the state is saved`,
      };
    case 'failed':
    case 'cancelled':
      return { phase: 'failed', reason, message: `${what}; its apply failed: ${verdict.message}` };
  }
}
