import { actionInScope, judgeWhen } from '../../../api/plan/actions/action-scope.js';
import { withNamedPhases } from '../../../api/plan/snapshot/named-phases.js';
import { RenderError } from '../../../api/plan/template/render.js';
import type { ActionBody } from '../../../api/plan/snapshot/run.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import type { ActionTask } from '../../../workflows/plan/contract-tasks.js';
import type { BridgeActivities, NestedState } from '../../../workflows/plan/contract-bridge.js';
import { lookAtExecute } from './execute.js';
import { lookAtInverse } from './inverse.js';
import { createNestedObjects } from './objects.js';
import type { NestedDeps } from './objects.js';
import { failed } from './outcome.js';
import { createRunObjects } from './run-objects.js';
import { lookAtRun } from './run-execute.js';
import { lookAtRunUndo } from './run-undo.js';

/**
 * Creates the activity that runs nested plans and Terraform workspaces on behalf of a run. Each call reads the current
 * state and performs the next step without blocking, so it is safe to call any number of times, from any replica and
 * after any crash.
 *
 * Placeholders are rendered here and not in the workflow, which keeps possible secrets out of the workflow history.
 */
export function createNestedPlans(deps: NestedDeps): Pick<BridgeActivities, 'nestedPlan'> {
  const objects = createNestedObjects(deps);
  const runs = createRunObjects(deps);

  /** Resolves the task's action body, and expands the phases that the task carries by position into phases by name. */
  async function read(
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

  return {
    async nestedPlan(asked) {
      const vouched = await deps.vouching.task(asked.task, { stop: asked.stop === true });
      if ('reason' in vouched) return failed(vouched);
      const found = await read(vouched.task);
      if ('unreadable' in found)
        return failed({ reason: 'SnapshotLost', message: found.unreadable }, 'Unknown');
      const { task, body } = found;
      const look = { ...asked, task };
      const stranger = deps.vouching.action(task, body);
      if (stranger !== undefined) return failed(stranger);
      const { action, scope, custom } = actionInScope(task, body);
      const isRun = action.type === 'Terraform';
      if (task.direction === 'undo' && !custom)
        return isRun ? lookAtRunUndo(runs, look, action) : lookAtInverse(objects, look);
      try {
        // Once the nested plan is running, the condition is not evaluated again.
        const unmet =
          action.when === undefined || look.known !== undefined || look.knownRun !== undefined
            ? undefined
            : judgeWhen(action.when, task, scope);
        if (unmet !== undefined) return stateWhenUnmet(unmet);
        return await (isRun
          ? lookAtRun(runs, look, action, scope)
          : lookAtExecute(objects, look, action, scope));
      } catch (error) {
        if (error instanceof RenderError) return failed({ reason: error.reason, message: error.message });
        throw error;
      }
    },
  };
}

function stateWhenUnmet(unmet: NonNullable<ReturnType<typeof judgeWhen>>): NestedState {
  const { kind, reason, message } = unmet;
  return kind === 'failed'
    ? failed(unmet)
    : { kind: 'ended', outcome: { phase: 'Skipped', reason, message } };
}
