import { idempotencyKey, nestedExecutionName } from '../../../api/plan/naming.js';
import type { Reason } from '../../../api/plan/reasons.js';
import type { Action } from '../../../api/plan/types.js';
import { isTerminalRunPhase, isSuccessfulRunPhase } from '../../../api/terraform/run-ends.js';
import type { TerraformRun, TerraformRunSpec } from '../../../api/terraform/schema/run.js';
import { undoneUid, effectOwnerOf } from '../../../workflows/plan/contract.js';
import type { NestedState, NestedTask } from '../../../workflows/plan/contract/bridge.js';
import { mayBeLostWithSite } from './earlier-run.js';
import { followTerraformRun, handleDeletedTerraformRun } from './run-execute.js';
import {
  failedTerraformRunEffect,
  terraformFailedState,
  terraformRunNameTaken,
  terraformRunOutcome,
  formatTerraformRun,
  nestedRunRef,
  terraformWaitingState,
} from './run-outcome.js';
import type { NestedRunObjects } from './run-objects.js';
import { IN_OTHER_CLUSTER } from '../../../api/plan/undo/other-cluster.js';

/**
 * Advances the undo of a Terraform action by one step (T14.3). A single destroy run removes what all of the action's
 * runs may have created. There are several runs if a user retried the action. If an apply has an unknown outcome, the
 * destroy run waits in the workspace's queue until the reconciling run has finished.
 */
export async function pollTerraformActionUndo(
  objects: NestedRunObjects,
  request: NestedTask,
  { terraform }: Action,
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
    return state.kind === 'waiting' ? state : evaluateDestroy(objects, own.run, forwardRuns.gone);
  }
  // The run that the last poll waited for may be a forward run, which has finished since.
  const { knownRun } = request;
  if (knownRun?.uid !== undefined && !forwardRuns.runs.some(({ metadata }) => metadata.uid === knownRun.uid))
    return handleDeletedTerraformRun(objects, run, { ...knownRun, uid: knownRun.uid });
  const changed = forwardRuns.runs.filter(mayHaveChangedResources);
  const [newest] = changed;
  const { ranIn } = task.forward ?? {};
  if (newest === undefined && ranIn !== undefined && run.journal !== undefined)
    return skipped(
      IN_OTHER_CLUSTER,
      `not undone: its run and its state are in cluster ${ranIn}; revert again after moving back`,
    );
  if (newest === undefined) {
    return forwardRuns.gone === undefined
      ? skipped('NothingToUndo', 'the workspace run made no changes')
      : skipped('RunGone', `run "${forwardRuns.gone}" no longer exists, so its changes are not undone`);
  }
  if (terraform?.undo !== 'Destroy') {
    const message = `${formatTerraformRun(newest)} is not undone because the action's terraform.undo is None; to destroy its resources, run the workspace with isDestroy`;
    return skipped('UndoNone', message);
  }
  if (stop) return terraformFailedState({ reason: 'Cancelled', message: 'not undone' }, 'Unknown');
  if (own.taken) return terraformFailedState(terraformRunNameTaken(name), 'Unknown');
  const created = await objects.create(task, { name, key, spec: buildDestroySpec(newest) });
  return 'reason' in created
    ? terraformFailedState(created, 'Unknown')
    : terraformWaitingState(created, { stop: false });
}

/** Returns the runs that the action created, newest first, and the name of a recorded run that no longer exists. */
async function findForwardRuns(
  objects: NestedRunObjects,
  { task }: NestedTask,
): Promise<{ runs: TerraformRun[]; gone?: string }> {
  const { run, at, forward } = task;
  const undone = run.target ?? run;
  const runs: TerraformRun[] = [];
  let gone: string | undefined;
  // An action that was interrupted in a later round has not recorded that round.
  for (let round = (forward?.round ?? 0) + 1; round >= 0; round -= 1) {
    const key = idempotencyKey({ uid: undoneUid(run), at, direction: 'forward', round });
    const name = nestedExecutionName({
      executionName: effectOwnerOf(undone).name,
      actionName: task.name,
      key,
    });
    const found = await objects.find(run.namespace, { name, key }, undone);
    if (found.run !== undefined) runs.push(found.run);
    else if (forward?.outputs?.run?.name === name || mayBeLostWithSite(task, round)) gone = name;
  }
  return { runs, ...(gone !== undefined && { gone }) };
}

function mayHaveChangedResources(run: TerraformRun): boolean {
  const { phase } = run.status ?? {};
  return isSuccessfulRunPhase(phase) ? phase === 'applied' : failedTerraformRunEffect(run) !== 'None';
}

/** Destroys the same targets with the same variables. */
function buildDestroySpec({ metadata, spec }: TerraformRun): TerraformRunSpec {
  const { workspaceRef, targets, variables } = spec;
  return {
    workspaceRef,
    type: 'plan_and_apply',
    isDestroy: true,
    ...(targets !== undefined && { targets }),
    ...(variables !== undefined && { variables }),
    description: `destroys the resources created by run ${metadata.name}`,
  };
}

const skipped = (reason: Reason, message: string): NestedState => ({
  kind: 'ended',
  outcome: { phase: 'Skipped', reason, message },
});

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
    return terraformFailedState(
      { reason: 'UndoFailed', message: outcome.message },
      'Unknown',
      nestedRunRef(run),
    );
  }
  // Resources that are not in the Terraform state were not destroyed.
  if (gone !== undefined)
    return skipped(
      'RunGone',
      `${outcome.message ?? ''}; run "${gone}" no longer exists, and the state may lack what it created`,
    );
  const { name } = run.spec.workspaceRef;
  const workspace = await objects.workspace(run.metadata.namespace ?? '', name);
  const inDoubtAddresses = (workspace?.status?.inDoubt ?? []).map(({ address }) => address);
  if (inDoubtAddresses.length === 0) return { kind: 'ended', outcome };
  const named = `${inDoubtAddresses.slice(0, 3).join(', ')}${inDoubtAddresses.length > 3 ? ` and ${inDoubtAddresses.length - 3} more` : ''}`;
  const message = `${outcome.message ?? ''}; resources that an earlier apply left in doubt may still exist: ${named}; check them, then run: drover tf resolve ${name}`;
  return skipped('NotFullyReverted', message);
}
