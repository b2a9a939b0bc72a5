/** Finds the objects whose safeguards an older bridge would silently ignore (O11.2). */
import { isTerminalExecution } from '../../../../api/core/phase.js';
import { REQUESTS_ANNOTATION } from '../../../../api/plan/steering/request.js';
import type { DRPlan, DRPlanExecution } from '../../../../api/plan/types.js';

/** The ID of this change in the changelog, and the first release that includes it. */
export const OPERATIONS_CHANGE = { id: 'operations', since: '0.2.0' } as const;

/** Describes each such object, as in `plan shop/web has spec.drill`. */
export function listOperationsInUse(
  plans: readonly DRPlan[],
  executions: readonly DRPlanExecution[],
): string[] {
  const nameOf = ({ metadata }: DRPlan | DRPlanExecution): string => `${metadata.namespace}/${metadata.name}`;
  return [
    ...plans
      .filter(({ spec }) => spec.drill !== undefined)
      .map((plan) => `plan ${nameOf(plan)} has spec.drill`),
    ...executions.flatMap((execution) => {
      const use = isTerminalExecution(execution.status?.phase) ? undefined : describeUse(execution);
      return use === undefined ? [] : [`execution ${nameOf(execution)} ${use}`];
    }),
  ];
}

function describeUse({ metadata, spec }: DRPlanExecution): string | undefined {
  if (spec.approval !== undefined) return 'is a proposal';
  if (spec.runMode === 'Preview') return 'is a preview';
  if (spec.requireFence === true) return 'is a fenced drill';
  return metadata.annotations?.[REQUESTS_ANNOTATION] === undefined ? undefined : 'has a steering request';
}
