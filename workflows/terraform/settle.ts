import { CancellationScope, workflowInfo } from '@temporalio/workflow';
import { operationId } from '../../api/terraform/operation-terms.js';
import { recordActivities, serverActivities } from './activities.js';
import { briefDoubts } from './resources.js';
import { giveBack } from './turn.js';
import type { ClosedRun, TfOperationInput, TfSettleInput, TfSettleResult } from './contract.js';
import type { OperationEndNews } from './contract-activities.js';
import { checkSettleOrigin } from './origin.js';
import { followOperation, followRecord } from './follow.js';

/** Plans that a run may have made. */
const MAX_PLANS = 3;

/**
 * Ends a run that has no workflow any more: what was not begun is revoked, what was is followed to its end, so that its
 * state is saved; then the slot is given back (T16.3).
 */
export async function tfSettle(input: TfSettleInput): Promise<TfSettleResult> {
  checkSettleOrigin(input);
  return CancellationScope.nonCancellable(async () => {
    const applied = await endOf(input, operationId(input.closed.run, { kind: 'apply' }));
    for (let n = 1; n <= MAX_PLANS; n += 1) {
      const end = await endOf(input, operationId(input.closed.run, { kind: 'plan', n }));
      if (end === undefined) break;
    }
    if (input.turn !== undefined) {
      await giveBack({ cluster: input.cluster, run: input.closed.run, turn: input.turn });
    }
    return judge(input, applied);
  });
}

/** How an operation ends; undefined where it was not begun, and never will be. */
async function endOf(input: TfSettleInput, operation: string): Promise<OperationEndNews | undefined> {
  const { cluster, closed, times, place } = input;
  const { run } = closed;
  const reason = `its run was ${wordOf(closed)}`;
  const { tfRevoke } = serverActivities(input, `revoke ${operation}`);
  if ((await tfRevoke({ run, operation, reason })).kind === 'revoked') return undefined;
  const task: TfOperationInput = {
    cluster,
    parent: workflowInfo().workflowId,
    operation,
    run,
    times,
    place: place ?? { mode: 'local' },
  };
  const ignore = (): void => undefined;
  const { tfWatchRecord } = recordActivities(input, 0);
  const { end } = await tfWatchRecord({ run, operation, revision: 0, place: task.place, waitMs: 0 });
  if (end !== undefined) return end;
  // By the name that its run would have given it: there it may go on already.
  return place === undefined
    ? followRecord(task, ignore)
    : followOperation(`${closed.workflowId}/${operation.slice(run.length + 1)}`, task, ignore);
}

function wordOf({ how }: ClosedRun): string {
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

function judge({ closed, former }: TfSettleInput, apply: OperationEndNews | undefined): TfSettleResult {
  const isBegun = apply?.verdict.kind === 'apply';
  // Whoever made the workspace anew has a workspace without a state: what was done is not in it.
  const isReplaced = former !== undefined && isBegun;
  const reason = isReplaced ? 'WorkspaceReplaced' : closed.how === 'lost' ? 'RunLost' : 'RunTerminated';
  const what = isReplaced
    ? `the workspace was deleted and made anew while the run worked on it: what was done is in the state of the former one, uid ${former.uid}, which drover-server keeps; take it over with "drover tf adopt"; the workflow of the run was ${wordOf(closed)}`
    : `the workflow of the run was ${wordOf(closed)}`;
  if (apply === undefined || apply.verdict.kind !== 'apply')
    return { phase: 'failed', reason, message: `${what}; nothing was applied` };
  const { verdict } = apply.verdict;
  switch (verdict.phase) {
    case 'apply_unknown':
      return {
        phase: 'apply_unknown',
        reason: isReplaced ? reason : verdict.reason,
        message: `${what}; ${verdict.message}`,
        inDoubt: briefDoubts(apply.inDoubt),
      };
    case 'applied':
      return {
        phase: 'failed',
        reason,
        message: `${what}; its apply went on to its end, and its state is saved`,
      };
    case 'failed':
    case 'cancelled':
      return { phase: 'failed', reason, message: `${what}; its apply has failed: ${verdict.message}` };
  }
}
