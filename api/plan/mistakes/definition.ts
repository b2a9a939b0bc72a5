import type { WorkflowSpecLookup } from '../order/nested-plans.js';
import { planSpecSchema } from '../schema/plan.js';
import { workflowSpecSchema } from '../schema/workflow.js';
import type { DRPlan, DRWorkflow } from '../types.js';
import type { PlanDefinition } from './parameter-names.js';

/** Returns undefined if the plan is malformed or lacks a workflow, because its parameters are then unknown. */
export function readPlanDefinition(
  { metadata: { name, namespace = 'default' }, spec: written }: DRPlan,
  lookup: WorkflowSpecLookup,
): (PlanDefinition & { name: string }) | undefined {
  const { data: spec } = planSpecSchema.safeParse(written);
  const workflows = (spec?.stages ?? [])
    .flatMap((stage) => stage.workflows)
    .map(({ workflowRef }) => lookup(workflowRef.namespace || namespace, workflowRef.name));
  return spec !== undefined && workflows.every((one) => one !== undefined)
    ? { name, spec, workflows: [...new Set(workflows)] }
    : undefined;
}

/** For callers that have not validated the workflows. A malformed one counts as missing. */
export const readableWorkflows =
  (find: (namespace: string, name: string) => DRWorkflow | undefined): WorkflowSpecLookup =>
  (namespace, name) =>
    workflowSpecSchema.safeParse(find(namespace, name)?.spec).data;
