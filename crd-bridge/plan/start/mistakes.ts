/** Refuses a run for a mistake before its first write, or reports the mistake with which it goes on (S17.2). */
import { describeProblems, errorsOf, type Problem } from '../../../api/core/problem.js';
import { warningEvent } from '../../../api/core/warning.js';
import { readPlanDefinition } from '../../../api/plan/mistakes/definition.js';
import { checkRunMistakes, isStoredRequest } from '../../../api/plan/mistakes/run.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { DrDeps } from '../types.js';
import { usesRecordedSnapshot } from './plan-checks.js';
import type { ToleratesAmbiguity } from './resolve-values.js';
import { problemsToRefusal, StartRejectedError } from '../../../api/plan/runs/start-rejected.js';
import { areWorkflowsOutdated } from './work-source.js';

export interface MistakeDeps extends Pick<DrDeps, 'caches'> {
  /** Validates a stored plan. It caches its results, so a run pays nothing for it. */
  checkPlan: (plan: DRPlan) => Problem[];
}

export function findRunMistakes(
  { caches, checkPlan }: MistakeDeps,
  execution: DRPlanExecution,
  plan: DRPlan,
  snapshot: Snapshot,
): Problem[] {
  if (usesRecordedSnapshot(execution)) return checkRunMistakes({ execution, snapshot, planProblems: [] });
  const definition =
    execution.spec.params &&
    readPlanDefinition(plan, (namespace, name) => caches.workflows.get(namespace, name)?.spec);
  return checkRunMistakes({ execution, snapshot, definition, planProblems: checkPlan(plan) });
}

/**
 * @returns false if the start must begin again, because a user has just changed a workflow and may have corrected it
 * @throws StartRejectedError
 */
export async function passMistakeCheck(
  deps: MistakeDeps & Pick<DrDeps, 'events' | 'kube'>,
  execution: DRPlanExecution,
  plan: DRPlan,
  snapshot: Snapshot,
): Promise<boolean> {
  const problems = findRunMistakes(deps, execution, plan, snapshot);
  if (errorsOf(problems).length === 0) {
    for (const problem of problems) warn(deps, execution, problem.reason, describeProblems([problem]));
    return true;
  }
  if (!usesRecordedSnapshot(execution) && (await areWorkflowsOutdated(deps, snapshot))) return false;
  throw new StartRejectedError(problemsToRefusal(problems));
}

/** An Emergency run takes the newest of several different matches, unless its own request has the lookup (S17.8). */
export const tolerateAmbiguity =
  (deps: Pick<DrDeps, 'events'>, execution: DRPlanExecution, { runMode }: Snapshot): ToleratesAmbiguity =>
  ({ message, isOfExecution }) => {
    if (runMode !== 'Emergency' || (isOfExecution && !isStoredRequest(execution))) return false;
    warn(deps, execution, 'ValueAmbiguous', `${message}; this Emergency run uses only the newest`);
    return true;
  };

function warn(
  { events }: Pick<DrDeps, 'events'>,
  execution: DRPlanExecution,
  reason: string,
  message: string,
): void {
  events.record(execution, {
    type: warningEvent(reason === 'ValueAmbiguous' ? reason : 'HasMistakes'),
    reason,
    action: 'Start',
    message,
    key: message,
  });
}
