import { isObject } from '../../../api/core/json.js';
import type { DRPlan } from '../../../api/plan/types.js';

/** A plan's reference to a workflow. */
export interface WorkflowUse {
  ref: { namespace: string; name: string };
  /** The parameters as written, not validated. */
  params: unknown;
}

/** Lists the workflow uses of a plan. Accepts a spec of any shape. */
export function listWorkflowUses(plan: DRPlan): WorkflowUse[] {
  const { spec } = plan as { spec?: unknown };
  const list = (value: unknown): unknown[] => (Array.isArray(value) ? (value as unknown[]) : []);
  return list(isObject(spec) ? spec.stages : undefined)
    .flatMap((stage) => list(isObject(stage) ? stage.workflows : undefined))
    .flatMap((use) => {
      const ref = isObject(use) && isObject(use.workflowRef) ? use.workflowRef : {};
      if (typeof ref.name !== 'string' || ref.name === '') return [];
      const written = typeof ref.namespace === 'string' ? ref.namespace : '';
      const namespace = written || plan.metadata.namespace || 'default';
      return [{ ref: { name: ref.name, namespace }, params: isObject(use) ? use.params : undefined }];
    });
}

/** Lists the workflow references of a plan. Accepts a spec of any shape. */
export const listWorkflowRefs = (plan: DRPlan): WorkflowUse['ref'][] =>
  listWorkflowUses(plan).map(({ ref }) => ref);
