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
 * Undoes what an action of type Terraform did (T14.3): one run takes down what all runs of the action may have made. There
 * are several of these when a person had the action tried again. Where an apply has an unknown end, that run waits in the
 * queue of the workspace until the run that reconciles is over.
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
      ? skipped('NothingToUndo', 'the run of the workspace has changed nothing')
      : skipped('RunGone', `run "${made.gone}" is not there any more, so that what it did is not undone`);
  }
  if (terraform?.undo !== 'Destroy') {
    const message = `${runName(newest)} stays as it is: terraform.undo of the action is None; to take it down, run the workspace with isDestroy`;
    return skipped('UndoNone', message);
  }
  if (stop) return failedRun({ reason: 'Cancelled', message: 'not undone' }, 'Unknown');
  if (own.taken) return failedRun(nameTaken(name), 'Unknown');
  const created = await objects.create(task, { name, key, spec: destroyOf(newest) });
  return 'reason' in created ? failedRun(created, 'Unknown') : runWaiting(created, { stop: false });
}

/** The runs that an action has made, newest first, and one that was recorded and is gone. */
async function runsOf(
  objects: RunObjects,
  { task }: NestedTask,
): Promise<{ runs: TerraformRun[]; gone?: string }> {
  const { run, at, forward } = task;
  const undone = run.target ?? { name: run.name, uid: run.uid };
  const runs: TerraformRun[] = [];
  let gone: string | undefined;
  // An action that was interrupted in a further round has not recorded that round.
  for (let round = (forward?.round ?? 0) + 1; round >= 0; round -= 1) {
    const key = idempotencyKey({ uid: undoneUid(run), at, direction: 'forward', round });
    const name = nestedExecutionName({ executionName: undone.name, actionName: task.name, key });
    const found = await objects.find(run.namespace, { name, key }, undone);
    if (found.run !== undefined) runs.push(found.run);
    else if (forward?.outputs?.run?.name === name) gone = name;
  }
  return { runs, ...(gone !== undefined && { gone }) };
}

/** Whether a run may have changed something. */
function hasChanged(run: TerraformRun): boolean {
  const { phase } = run.status ?? {};
  return isGoodEnd(phase) ? phase === 'applied' : effectOf(run) !== 'None';
}

/** The same resources, by the same variables. */
function destroyOf({ metadata, spec }: TerraformRun): TerraformRunSpec {
  const { workspaceRef, targets, variables } = spec;
  return {
    workspaceRef,
    type: 'plan_and_apply',
    isDestroy: true,
    ...(targets !== undefined && { targets }),
    ...(variables !== undefined && { variables }),
    description: `takes down what run ${metadata.name} has built`,
  };
}

const skipped = (reason: string, message: string): NestedState => ({
  kind: 'ended',
  outcome: { phase: 'Skipped', reason, message },
});

/** What is waited for before anything is undone; it may have ended in this very moment. */
const waitsFor = (state: NestedState, live: TerraformRun): NestedState =>
  state.kind === 'waiting' ? state : runWaiting(live, { stop: true });

/** What the end of a run that takes down means. */
async function judge(objects: RunObjects, state: NestedState, run: TerraformRun): Promise<NestedState> {
  if (state.kind === 'waiting') return state;
  const outcome = runEnded(run);
  if (outcome.phase === 'Failed') {
    return failedRun({ reason: 'UndoFailed', message: outcome.message }, 'Unknown', runRef(run));
  }
  // What is in no state was taken down by nobody.
  const { name } = run.spec.workspaceRef;
  const workspace = await objects.workspace(run.metadata.namespace ?? '', name);
  const doubts = (workspace?.status?.inDoubt ?? []).map(({ address }) => address);
  if (doubts.length === 0) return { kind: 'ended', outcome };
  const named = `${doubts.slice(0, 3).join(', ')}${doubts.length > 3 ? ` and ${doubts.length - 3} more` : ''}`;
  const message = `${outcome.message ?? ''}; what an earlier apply has left in doubt may still exist: ${named}; look at it, then: drover tf resolve ${name}`;
  return skipped('NotFullyReverted', message);
}
