import type { DRPlan } from '../../../api/plan/types.js';
import { listWorkflowUses, type WorkflowUse } from '../../../api/plan/workflow-references.js';

export const listUsesInPlan = ({ metadata, spec }: DRPlan): WorkflowUse[] =>
  listWorkflowUses({ namespace: metadata.namespace || 'default', spec });

/** Lists the workflow references of a plan. Accepts a spec of any shape. */
export const listWorkflowRefs = (plan: DRPlan): WorkflowUse['ref'][] =>
  listUsesInPlan(plan).map(({ ref }) => ref);
