import { resolveActionScope, evaluateActionWhen } from '../../../api/plan/actions/action-scope.js';
import { readsHiddenValue } from '../../../api/plan/snapshot/hidden-values.js';
import { withNamedPhases } from '../../../api/plan/snapshot/named-phases.js';
import { RenderError } from '../../../api/plan/template/render.js';
import type { ActionBody } from '../../../api/plan/snapshot/run.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import type { BridgeActivities, NestedState, NestedTask } from '../../../workflows/plan/contract/bridge.js';
import { recordNestedPoll } from '../journal/run-records.js';
import { pollNestedExecute } from './execute.js';
import { pollNestedUndo } from './undo.js';
import { createNestedObjects } from './objects.js';
import type { NestedDeps } from './objects.js';
import { nestedFailedState } from './outcome.js';
import { createNestedRunObjects } from './run-objects.js';
import { pollTerraformAction } from './run-execute.js';
import { pollTerraformActionUndo } from './run-undo.js';

/**
 * Creates the activity that runs nested plans and Terraform workspaces on behalf of a run. Each call reads the current
 * state and performs the next step without blocking, so it is safe to call any number of times, from any replica and
 * after any crash.
 *
 * Placeholders are rendered here and not in the workflow, which keeps possible secrets out of the workflow history.
 */
export function createNestedPlans(deps: NestedDeps): Pick<BridgeActivities, 'nestedPlan'> {
  const objects = createNestedObjects(deps);
  const runs = createNestedRunObjects(deps);

  /** Resolves the task's action body, and expands the phases that the task carries by position into phases by name. */
  async function resolveTask(
    task: ActionTask,
  ): Promise<{ body: ActionBody; task: ActionTask } | { unreadable: string }> {
    if (task.body !== undefined && task.packedPhases === undefined) return { body: task.body, task };
    try {
      const snapshot = await deps.snapshots.read(task.run.snapshot);
      const body = task.body ?? resolveBody(snapshot, task.at);
      return { body, task: withNamedPhases(task, snapshot) };
    } catch (error) {
      if (error instanceof Error && error.name !== 'KubeError') return { unreadable: error.message };
      throw error;
    }
  }

  async function poll(request: NestedTask, body: ActionBody): Promise<NestedState> {
    const { task } = request;
    try {
      const resolved = resolveActionScope(task, body);
      const { action, scope, custom } = resolved;
      const isTerraform = action.type === 'Terraform';
      if (task.direction === 'undo' && !custom)
        return await (isTerraform
          ? pollTerraformActionUndo(runs, request, resolved)
          : pollNestedUndo(objects, request));
      // Once the nested plan is running, the condition is not evaluated again. A worker has evaluated one that may read a hidden value.
      const unmet =
        action.when === undefined ||
        (request.known ?? request.knownRun) !== undefined ||
        readsHiddenValue(task)
          ? undefined
          : evaluateActionWhen(action.when, task, scope);
      if (unmet !== undefined) return stateWhenUnmet(unmet);
      return await (isTerraform
        ? pollTerraformAction(runs, request, resolved)
        : pollNestedExecute(objects, request, action, scope));
    } catch (error) {
      if (error instanceof RenderError)
        return nestedFailedState({ reason: error.reason, message: error.message });
      throw error;
    }
  }

  return {
    async nestedPlan(input) {
      const verified = await deps.verifier.task(input.task, { stop: input.stop === true });
      if ('reason' in verified) return nestedFailedState(verified);
      const found = await resolveTask(verified.task);
      if ('unreadable' in found)
        return nestedFailedState({ reason: 'SnapshotLost', message: found.unreadable }, 'Unknown');
      const { task, body } = found;
      const request = { ...input, task };
      const mismatch = deps.verifier.action(task, body);
      if (mismatch !== undefined) return nestedFailedState(mismatch);
      return recordNestedPoll(deps, request, () => poll(request, body));
    },
  };
}

function stateWhenUnmet(unmet: NonNullable<ReturnType<typeof evaluateActionWhen>>): NestedState {
  const { kind, reason, message } = unmet;
  return kind === 'failed'
    ? nestedFailedState(unmet)
    : { kind: 'ended', outcome: { phase: 'Skipped', reason, message } };
}
