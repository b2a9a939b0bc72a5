import { idempotencyKey, nestedExecutionName } from '../../../api/plan/naming.js';
import type { ActionInScope } from '../../../api/plan/actions/action-scope.js';
import { formatAddresses } from '../../../api/terraform/plans/facts.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import { deriveRunSpec } from '../../../api/terraform/derive-run.js';
import type { NestedState, NestedTask } from '../../../workflows/plan/contract/bridge.js';
import { findForwardRuns } from './forward-runs.js';
import { skippedState } from './outcome.js';
import { collectDestroyConsent } from './run-consent.js';
import { withLeftovers } from './run-leftovers.js';
import { followTerraformRun, handleDeletedTerraformRun } from './run-execute.js';
import {
  mayHaveChangedResources,
  terraformFailedState,
  terraformRunNameTaken,
  terraformRunOutcome,
  formatTerraformRun,
  nestedRunRef,
  terraformWaitingState,
} from './run-outcome.js';
import type { NestedRunObjects } from './run-objects.js';
import { IN_OTHER_CLUSTER } from '../../../api/plan/undo/other-cluster.js';
import { needsNoUndo } from '../../../api/plan/undo/missing-undo.js';

/**
 * Advances the undo of a Terraform action by one step (T14.3). A single destroy run removes what all of the action's
 * runs may have created. There are several runs if a user retried the action. If an apply has an unknown outcome, the
 * destroy run waits in the workspace's queue until the reconciling run has finished.
 */
export async function pollTerraformActionUndo(
  objects: NestedRunObjects,
  request: NestedTask,
  resolved: ActionInScope,
): Promise<NestedState> {
  const { task, stop = false } = request;
  const { run } = task;
  const forwardRuns = await findForwardRuns(objects, request);
  const live = forwardRuns.runs.find(({ status }) => !isTerminalRunPhase(status?.phase));
  if (live !== undefined)
    return followTerraformRun(objects, run, live, true).then((state) => keepWaiting(state, live));
  const key = idempotencyKey({ uid: run.uid, at: task.at, direction: 'undo', round: task.round });
  const name = nestedExecutionName({ executionName: run.name, actionName: task.name, key });
  const own = await objects.find(run.namespace, { name, key }, run);
  if (own.run !== undefined) {
    const state = await followTerraformRun(objects, run, own.run, stop);
    const ended =
      state.kind === 'waiting' ? state : await evaluateDestroy(objects, own.run, forwardRuns.gone);
    return ended.kind === 'waiting'
      ? ended
      : withLeftovers(objects, { task, undo: own.run, forward: forwardRuns.runs, stop }, ended.outcome);
  }
  // The run that the last poll waited for may be a forward run, which has finished since.
  const { knownRun } = request;
  if (knownRun?.uid !== undefined && !forwardRuns.runs.some(({ metadata }) => metadata.uid === knownRun.uid))
    return handleDeletedTerraformRun(objects, run, { ...knownRun, uid: knownRun.uid });
  const changed = forwardRuns.runs.filter(mayHaveChangedResources);
  const [newest] = changed;
  const { ranIn } = task.forward ?? {};
  if (newest === undefined && ranIn !== undefined && run.journal !== undefined)
    return skippedState(
      IN_OTHER_CLUSTER,
      `not undone: its run and its state are in cluster ${ranIn}; revert again after moving back`,
    );
  if (newest === undefined) {
    return forwardRuns.gone === undefined
      ? skippedState('NothingToUndo', 'the workspace run made no changes')
      : skippedState('RunGone', `run "${forwardRuns.gone}" no longer exists, so its changes are not undone`);
  }
  if (needsNoUndo(resolved.action))
    return skippedState('NothingToUndo', 'the plan states that the action needs no undo');
  if (resolved.action.terraform?.undo !== 'Destroy') {
    const message = `${formatTerraformRun(newest)} is not undone because the action has no terraform.undo; to destroy its resources, run the workspace with isDestroy`;
    return skippedState('UndoNone', message);
  }
  if (stop) return terraformFailedState({ reason: 'Cancelled', message: 'not undone' }, 'Unknown');
  if (own.taken) return terraformFailedState(terraformRunNameTaken(name), 'Unknown');
  const description = `destroys the resources created by run ${newest.metadata.name}`;
  const spec = deriveRunSpec(newest.spec, 'undo', { description });
  const created = await objects.create(task, {
    name,
    key,
    spec,
    purpose: { kind: 'undo', undone: newest.spec },
    destroys: collectDestroyConsent(spec.workspaceRef.name, run, resolved, changed),
  });
  return 'reason' in created
    ? terraformFailedState(created, 'Unknown')
    : terraformWaitingState(created, { stop: false });
}

/** Keeps waiting for a forward run that must finish before the undo, even if it finished during this poll. */
const keepWaiting = (state: NestedState, live: TerraformRun): NestedState =>
  state.kind === 'waiting' ? state : terraformWaitingState(live, { stop: true });

/** Maps the end of the destroy run to the state of the undo. */
async function evaluateDestroy(
  objects: NestedRunObjects,
  run: TerraformRun,
  gone: string | undefined,
): Promise<NestedState> {
  const outcome = terraformRunOutcome(run);
  if (outcome.phase === 'Failed') {
    if (outcome.reason === 'DestroysResource') return { kind: 'ended', outcome };
    return terraformFailedState(
      { reason: 'UndoFailed', message: outcome.message },
      'Unknown',
      nestedRunRef(run),
    );
  }
  // Resources that are not in the Terraform state were not destroyed.
  if (gone !== undefined)
    return skippedState(
      'RunGone',
      `${outcome.message ?? ''}; run "${gone}" no longer exists, and the state may lack what it created`,
    );
  const { name } = run.spec.workspaceRef;
  const workspace = await objects.workspace(run.metadata.namespace ?? '', name);
  const inDoubtAddresses = (workspace?.status?.inDoubt ?? []).map(({ address }) => address);
  if (inDoubtAddresses.length === 0) return { kind: 'ended', outcome };
  const message = `${outcome.message ?? ''}; resources that an earlier apply left in doubt may still exist: ${formatAddresses(inDoubtAddresses)}; check them, then run: drover tf resolve ${name}`;
  return skippedState('NotFullyReverted', message);
}
