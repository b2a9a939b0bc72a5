import { idempotencyKey, nestedExecutionName } from '../../../api/plan/naming.js';
import type { Action } from '../../../api/plan/types.js';
import { isEnd, isGoodEnd } from '../../../api/terraform/run-ends.js';
import type { TerraformRun, TerraformRunSpec } from '../../../api/terraform/schema/run.js';
import { undoneUid } from '../../../workflows/plan/contract.js';
import type { NestedState, NestedTask } from '../../../workflows/plan/contract-bridge.js';
import { followRun, runGone } from './run-execute.js';
import { effectOf, failedRun, nameTaken, runEnded, runName, runRef, runWaiting } from './run-outcome.js';
import type { RunObjects } from './run-objects.js';

/**
 * Advances the undo of a Terraform action by one step (T14.3). A single destroy run removes what all of the action's
 * runs may have created. There are several runs if a user retried the action. If an apply has an unknown outcome, the
 * destroy run waits in the workspace's queue until the reconciling run has finished.
 */
export async function lookAtRunUndo(
  objects: RunObjects,
  look: NestedTask,
  { terraform }: Action,
): Promise<NestedState> {
  const { task, stop = false } = look;
  const { run } = task;
  const made = await runsOf(objects, look);
  const live = made.runs.find(({ status }) => !isEnd(status?.phase));
  if (live !== undefined) return followRun(objects, run, live, true).then((state) => waitsFor(state, live));
  const key = idempotencyKey({ uid: run.uid, at: task.at, direction: 'undo', round: task.round });
  const name = nestedExecutionName({ executionName: run.name, actionName: task.name, key });
  const own = await objects.find(run.namespace, { name, key }, run);
  if (own.run !== undefined) return judge(objects, await followRun(objects, run, own.run, stop), own.run);
  if (look.knownRun?.uid !== undefined)
    return runGone(objects, run, { ...look.knownRun, uid: look.knownRun.uid });
  const changed = made.runs.filter(hasChanged);
  const [newest] = changed;
  if (newest === undefined) {
    return made.gone === undefined
      ? skipped('NothingToUndo', 'the workspace run made no changes')
      : skipped('RunGone', `run "${made.gone}" no longer exists, so its changes are not undone`);
  }
  if (terraform?.undo !== 'Destroy') {
    const message = `${runName(newest)} is not undone because the action's terraform.undo is None; to destroy its resources, run the workspace with isDestroy`;
    return skipped('UndoNone', message);
  }
  if (stop) return failedRun({ reason: 'Cancelled', message: 'not undone' }, 'Unknown');
  if (own.taken) return failedRun(nameTaken(name), 'Unknown');
  const created = await objects.create(task, { name, key, spec: destroyOf(newest) });
  return 'reason' in created ? failedRun(created, 'Unknown') : runWaiting(created, { stop: false });
}

/** Returns the runs that the action created, newest first, and the name of a recorded run that no longer exists. */
async function runsOf(
  objects: RunObjects,
  { task }: NestedTask,
): Promise<{ runs: TerraformRun[]; gone?: string }> {
  const { run, at, forward } = task;
  const undone = run.target ?? { name: run.name, uid: run.uid };
  const runs: TerraformRun[] = [];
  let gone: string | undefined;
  // An action that was interrupted in a later round has not recorded that round.
  for (let round = (forward?.round ?? 0) + 1; round >= 0; round -= 1) {
    const key = idempotencyKey({ uid: undoneUid(run), at, direction: 'forward', round });
    const name = nestedExecutionName({ executionName: undone.name, actionName: task.name, key });
    const found = await objects.find(run.namespace, { name, key }, undone);
    if (found.run !== undefined) runs.push(found.run);
    else if (forward?.outputs?.run?.name === name) gone = name;
  }
  return { runs, ...(gone !== undefined && { gone }) };
}

function hasChanged(run: TerraformRun): boolean {
  const { phase } = run.status ?? {};
  return isGoodEnd(phase) ? phase === 'applied' : effectOf(run) !== 'None';
}

/** Destroys the same targets with the same variables. */
function destroyOf({ metadata, spec }: TerraformRun): TerraformRunSpec {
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

const skipped = (reason: string, message: string): NestedState => ({
  kind: 'ended',
  outcome: { phase: 'Skipped', reason, message },
});

/** Keeps waiting for a forward run that must finish before the undo, even if it finished during this poll. */
const waitsFor = (state: NestedState, live: TerraformRun): NestedState =>
  state.kind === 'waiting' ? state : runWaiting(live, { stop: true });

/** Maps the state of the destroy run to the state of the undo. */
async function judge(objects: RunObjects, state: NestedState, run: TerraformRun): Promise<NestedState> {
  if (state.kind === 'waiting') return state;
  const outcome = runEnded(run);
  if (outcome.phase === 'Failed') {
    return failedRun({ reason: 'UndoFailed', message: outcome.message }, 'Unknown', runRef(run));
  }
  // Resources that are not in the Terraform state were not destroyed.
  const { name } = run.spec.workspaceRef;
  const workspace = await objects.workspace(run.metadata.namespace ?? '', name);
  const doubts = (workspace?.status?.inDoubt ?? []).map(({ address }) => address);
  if (doubts.length === 0) return { kind: 'ended', outcome };
  const named = `${doubts.slice(0, 3).join(', ')}${doubts.length > 3 ? ` and ${doubts.length - 3} more` : ''}`;
  const message = `${outcome.message ?? ''}; resources that an earlier apply left in doubt may still exist: ${named}; check them, then run: drover tf resolve ${name}`;
  return skipped('NotFullyReverted', message);
}
