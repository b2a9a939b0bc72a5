/** Foresees that a run fails at its second use of a nested plan, which the first has left Executed (O5.9). */
import { renderString, tryRender } from '../../../api/plan/template/render.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { warningFinding } from '../../core/finding.js';
import type { CheckedStep } from './checked-step.js';

/** @param steps those that every run takes, in order */
export function warnOfNestedPlansUsedTwice(steps: readonly CheckedStep[], snapshot: Snapshot): void {
  const firstUses = new Map<string, CheckedStep>();
  for (const use of steps) {
    const name = renderNestedPlanName(use, snapshot);
    if (name === undefined) continue;
    const first = firstUses.get(name)?.result;
    const { action, finally: isFinal } = use.step.body;
    if (first === undefined) firstUses.set(name, use);
    // A finally stage always runs its plan again.
    else if (action.plan?.rerun === undefined && isFinal !== true) {
      const message = `action "${first.action}" of ${first.workflow} (${first.at}) runs plan "${name}" too, and a plan runs only once until it is reverted; set plan.rerun: Allowed`;
      use.result.findings.push(warningFinding('failed', 'PlanExecuted', message));
    }
  }
}

/** Undefined for a drill, which leaves the plan's phase as it is, and for a name that only a run knows. */
function renderNestedPlanName({ step: { body } }: CheckedStep, { plan }: Snapshot): string | undefined {
  const { action, params, passed } = body;
  if (action.plan === undefined || action.plan.runMode === 'Drill') return undefined;
  const scope = {
    params,
    passed,
    planName: plan.name,
    executionName: plan.name,
    operation: 'Execute',
    outputs: {},
  };
  const { name } = action.plan;
  return tryRender(() => renderString(name, scope));
}
