/** Decides whether the age of a plan's data matters to a Planned run (O5.22). */
import { listAcceptedRisks } from '../../../api/plan/actions/action-scope.js';
import { formatRisk } from '../../../api/plan/consent.js';
import { findModeSkip } from '../../../api/plan/snapshot/compile.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { tryRender } from '../../../api/plan/template/render.js';
import type { Action } from '../../../api/plan/types.js';
import { buildStandInScope, isTaken, listPlannedSteps } from '../../../api/plan/forecast/planned-steps.js';
import type { PlannedStep } from '../../../api/plan/forecast/planned-steps.js';

export const formatStaleDataRisk = ({ plan }: Snapshot): string =>
  formatRisk('PlanNotReady', `${plan.name}/rpo`);

/** The entries that the plan accepts on a step. One that cannot be rendered accepts nothing. */
export function listAcceptedByStep(step: PlannedStep, snapshot: Snapshot): string[] {
  return (
    tryRender(() =>
      listAcceptedRisks({}, { action: step.body.action, scope: buildStandInScope(step, snapshot) }),
    ) ?? []
  );
}

/**
 * Drover cannot see what a command or a request does, so such a step declares its final sync by accepting the risk.
 *
 * @param outer the steps of other plans that run before a nested one
 */
export const provesFinalSync = (snapshot: Snapshot, outer: readonly PlannedStep[] = []): boolean =>
  [...outer, ...listPlannedSteps(snapshot)]
    .filter((step) => isTaken(step) && findModeSkip(step.body.action, snapshot, step.leftOut) === undefined)
    .some(
      (step) =>
        step.body.action.type === 'Relocate' ||
        waitsForSync(step.body.action, snapshot) ||
        listAcceptedByStep(step, snapshot).includes(formatStaleDataRisk(snapshot)),
    );

/** Whether a Wait has a condition on the field that `lastSyncFrom` reads. */
function waitsForSync({ wait }: Action, { plan }: Snapshot): boolean {
  const ref = plan.spec.objectives?.lastSyncFrom?.manifestRef;
  if (ref === undefined || wait?.for?.kind !== ref.kind) return false;
  const field = ref.jsonPath.match(/[A-Za-z_]\w*/g)?.at(-1) ?? '';
  const isSameObject = !ref.name || !wait.for.name || ref.name === wait.for.name;
  return isSameObject && wait.condition?.split(/\W+/).includes(field) === true;
}
