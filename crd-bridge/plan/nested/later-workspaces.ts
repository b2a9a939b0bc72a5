/** Finds the workspaces that a recovery has yet to apply, at any level of nesting, so that no trigger gets ahead (T14.6). */
import { isTerminalItem } from '../../../api/core/phase.js';
import { isRollbackHook } from '../../../api/plan/order/hooks.js';
import { findNestedPlans } from '../../../api/plan/order/nested-plans.js';
import { MAX_NESTING } from '../../../api/plan/order/nesting.js';
import { listNestingLevels } from '../../../api/plan/runs/relations.js';
import { workflowSpecOf } from '../../../api/plan/snapshot/references.js';
import type { ActionAddress } from '../../../api/plan/snapshot/run.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { renderString, tryRender } from '../../../api/plan/template/render.js';
import type { Action, DRPlanExecution, DRWorkflowSpec } from '../../../api/plan/types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { listWorkflowReferences } from '../../../api/plan/workflow-references.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import type { NestedDeps } from './objects.js';

type Deps = Pick<NestedDeps, 'caches' | 'snapshots'>;

/** Status may lag behind. An action that is listed by mistake only delays a trigger until the recovery ends. */
export async function listLaterWorkspaces(
  deps: Deps,
  task: ActionTask,
  own: DRPlanExecution,
): Promise<string[]> {
  const names = listPending(deps, await deps.snapshots.read(task.run.snapshot), own, task.at);
  for (const { outer } of listNestingLevels<DRPlanExecution>(deps.caches.graph, own)) {
    const ref = outer?.status?.snapshotRef;
    if (outer !== undefined && ref !== undefined)
      names.push(
        ...listPending(deps, await deps.snapshots.read({ ...ref, namespace: task.run.namespace }), outer),
      );
  }
  return [...new Set(names)];
}

function listPending(
  deps: Deps,
  snapshot: Snapshot,
  execution: DRPlanExecution,
  current?: ActionAddress,
): string[] {
  const isPending = (at: ActionAddress): boolean => {
    const { phase = 'Pending' } =
      execution.status?.stageStatuses?.[at.stage]?.workflowExecutions?.[at.workflow]?.actionStatuses?.[
        at.action
      ] ?? {};
    return (
      positionOf(at) !== (current && positionOf(current)) && phase !== 'Running' && !isTerminalItem(phase)
    );
  };
  return snapshot.plan.spec.stages.flatMap(({ workflows }, stage) =>
    workflows.flatMap((reference, workflow) =>
      (workflowSpecOf(snapshot, reference)?.actions ?? []).flatMap((one, action) => {
        const at = { stage, workflow, action };
        if (!isPending(at)) return [];
        const render = (text: string): string[] => renderName(text, snapshot, execution, at);
        if (one.plan === undefined) return listApplied(one).flatMap(render);
        return render(one.plan.name).flatMap((name) => listOfPlan(deps, snapshot.plan.namespace, name));
      }),
    ),
  );
}

/** A nested plan has no snapshot before it starts, so a name with a placeholder matches no workspace. */
function listOfPlan(deps: Deps, namespace: string, name: string, depth = 1): string[] {
  const plan = deps.caches.plans.get(namespace, name);
  if (plan === undefined || depth > MAX_NESTING) return [];
  const specOf = (at: string, workflow: string): DRWorkflowSpec | undefined =>
    deps.caches.workflows.get(at, workflow)?.spec;
  return [
    ...listWorkflowReferences({ namespace, spec: plan.spec })
      .flatMap((one) => specOf(one.namespace, one.name)?.actions ?? [])
      .flatMap(listApplied),
    ...findNestedPlans(plan, specOf).flatMap((one) => listOfPlan(deps, namespace, one.name, depth + 1)),
  ];
}

/** The workspace that an action applies as a whole, if any. */
const listApplied = ({ terraform, ...action }: Action): string[] =>
  terraform === undefined ||
  terraform.runType === 'plan_only' ||
  (terraform.targets ?? []).length > 0 ||
  isRollbackHook(action)
    ? []
    : [terraform.workspaceRef.name];

/** Returns nothing if the name depends on a step that has not run. */
function renderName(
  text: string,
  snapshot: Snapshot,
  { metadata }: DRPlanExecution,
  at: ActionAddress,
): string[] {
  const { params } = resolveBody(snapshot, at);
  const scope = {
    params,
    outputs: {},
    planName: snapshot.plan.name,
    executionName: metadata.name,
    operation: 'Execute',
  };
  return tryRender(() => [renderString(text, scope)]) ?? [];
}
