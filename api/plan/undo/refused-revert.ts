/** Finds from a plan alone the actions for which the revert of a successful run would be refused (S16.8). */
import { errorsOf } from '../../core/problem.js';
import { isRollbackHook, topologicalOrder } from '../order/hooks.js';
import { pendingStage } from '../progress.js';
import { outlineStages } from '../snapshot/compile.js';
import type { StageInput } from '../snapshot/run.js';
import { takeSnapshot } from '../snapshot/snapshot.js';
import type { DRPlan, DRWorkflow, StageStatus } from '../types.js';
import { validatePlan, validateWorkflow } from '../validate/index.js';
import { isMissingUndo } from './missing-undo.js';
import { listPlacedActions } from './placed-actions.js';
import { planUndo, positionOf } from './undo.js';

export interface Definitions {
  plans: readonly DRPlan[];
  workflows: readonly DRWorkflow[];
}

/**
 * Lists the actions as `PLAN/STAGE/WORKFLOW/ACTION`, also those of nested plans that are named without a placeholder.
 * Every condition is taken to hold. A plan that is invalid or lacks a workflow cannot run, so it has none.
 */
export const listRevertStoppers = (plan: DRPlan, definitions: Definitions): string[] => [
  ...new Set(listStoppers(plan, definitions, [], false)),
];

function listStoppers(
  plan: DRPlan,
  definitions: Definitions,
  parents: readonly DRPlan[],
  isFollowed: boolean,
): string[] {
  const lookup = (namespace: string, name: string): DRWorkflow | undefined => {
    const workflow = findNamed(definitions.workflows, namespace, name);
    return workflow && errorsOf(validateWorkflow(workflow)).length === 0 ? workflow : undefined;
  };
  if (parents.includes(plan) || errorsOf(validatePlan(plan, lookup)).length > 0) return [];
  const { name, namespace = 'default' } = plan.metadata;
  const { snapshot, missing } = takeSnapshot({
    plan,
    execution: { metadata: { name, namespace }, spec: { planRef: name, operationType: 'Execute' } },
    lookup,
  });
  if (missing.length > 0) return [];
  const stages = outlineStages(snapshot);
  const statuses = stages.map(assumeSucceeded);
  const undo = planUndo({ stages, statuses, undone: [], isFollowed });
  const steps = new Map(undo.flatMap((stage) => stage.steps.map((step) => [positionOf(step.at), step])));
  return listPlacedActions(statuses).flatMap(({ position, path }) => {
    const step = steps.get(position);
    if (step === undefined || step.hook === true) return [];
    if (isMissingUndo(step)) return [`${name}/${path}`];
    const { stage, workflow, action } = step.at;
    const ref = stages[stage]?.workflows[workflow]?.ref;
    const source = ref && findNamed(definitions.workflows, ref.namespace ?? namespace, ref.name);
    const inner = step.input.rollback === undefined ? source?.spec.actions[action]?.plan?.name : undefined;
    const nested = inner === undefined ? undefined : findNamed(definitions.plans, namespace, inner);
    return nested === undefined
      ? []
      : listStoppers(nested, definitions, [...parents, plan], step.isFollowed === true);
  });
}

const findNamed = <T extends DRPlan | DRWorkflow>(
  objects: readonly T[],
  namespace: string,
  name: string,
): T | undefined =>
  objects.find(({ metadata }) => metadata.name === name && (metadata.namespace ?? 'default') === namespace);

/** The status of a stage whose workflows have run one after the other. */
function assumeSucceeded(stage: StageInput): StageStatus {
  const pending = pendingStage(stage);
  let order = 0;
  for (const [workflow, { actions }] of stage.workflows.entries()) {
    for (const index of topologicalOrder(actions)) {
      const status = pending.workflowExecutions?.[workflow]?.actionStatuses?.[index];
      if (status === undefined) continue;
      order += 1;
      Object.assign(
        status,
        isRollbackHook(status) ? { phase: 'Skipped' } : { phase: 'Succeeded', effect: 'Done', order },
      );
    }
  }
  return { ...pending, phase: 'Succeeded' };
}
