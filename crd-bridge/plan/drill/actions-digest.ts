import { canonicalJson } from '../../../api/core/json.js';
import { sha256 } from '../../../api/core/sha256.js';
import type { DRPlan } from '../../../api/plan/types.js';
import { listWorkflowRefs } from '../kinds/plan-references.js';
import type { DrDeps } from '../types.js';

/** Changes with the steps of a plan, but not with its settings, so that readiness can tell an outdated drill (O5.2). */
export function digestActions(plan: DRPlan, { workflows }: Pick<DrDeps['caches'], 'workflows'>): string {
  const stages = plan.spec.stages.map(({ description: _, ...stage }) => stage);
  const actions = listWorkflowRefs(plan).map(
    ({ namespace, name }) => workflows.get(namespace, name)?.spec.actions,
  );
  return sha256(canonicalJson({ stages, actions })).slice(0, 16);
}
