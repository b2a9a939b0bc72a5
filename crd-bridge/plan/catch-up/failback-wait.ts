/** Keeps a Planned failback from copying data into a site that still runs (S9.24). */
import { formatTruncatedList } from '../../../api/core/text.js';
import { findOwningApplication } from '../../../api/plan/application/moves.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import { isOpenRun } from '../../../api/plan/runs/links.js';
import { formatOwedCommand, OTHER_WRITES } from '../../../api/plan/runs/owed-steps.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { StartDecision } from '../../core/kind.js';
import { findCondition } from '../../core/status/conditions.js';
import { holdExecutionAndRequeue } from '../start/hold.js';
import type { DrDeps } from '../types.js';
import { CAUGHT_UP } from './condition.js';
import { findRecovery } from './recovery.js';

const POLL_MS = 1000;
const MAX_NAMED = 3;

export function findOwedStopsWait(
  { graph, plans }: DrDeps['caches'],
  { spec }: DRPlanExecution,
  own: DRPlan,
): PlanRefusal | undefined {
  const [{ name, namespace }, application] = [own.metadata, findOwningApplication(own)];
  const isNewRun = spec.operationType === 'Execute' && spec.continueExecutionRef === undefined;
  if (!isNewRun || (spec.runMode ?? 'Planned') !== 'Planned' || spec.mode === 'Delete') return undefined;
  for (const plan of plans.list()) {
    const { metadata, status } = plan;
    if (metadata.namespace !== namespace || metadata.name === name) continue;
    // An owed fence would also stop the replica that a rejoin has just set up.
    const isSibling = application !== undefined && findOwningApplication(plan) === application;
    if (!isSibling && plan.spec.reversedBy?.includes(name) !== true) continue;
    const { root, owing = [], open = [] } = findRecovery(graph, plan) ?? {};
    // The plan is written before the final status of its run, which shows what is owed.
    const isEnding = root?.spec.runMode === 'Emergency' && isOpenRun(root);
    const catchUp = isEnding ? root : open.find((run) => run.spec.continueExecutionRef !== undefined);
    if (catchUp !== undefined)
      return {
        reason: 'StepsOwed',
        message: `the run starts once execution "${catchUp.metadata.name}" has caught up on the steps that plan "${metadata.name}" owes`,
      };
    const commands = owing.flatMap((run) =>
      run.stub?.owes === 'stops' ? formatOwedCommand(run.metadata) : [],
    );
    if (commands.length === 0) continue;
    const { reason } = findCondition(status?.conditions, CAUGHT_UP) ?? {};
    return {
      reason: 'StepsOwed',
      message: `the site that this run moves to may still be running, so it waits for the steps that plan "${metadata.name}" owes${reason === undefined ? '' : ` (${CAUGHT_UP}: ${reason})`}; to do the stops now, run ${formatTruncatedList(commands, MAX_NAMED)}; ${OTHER_WRITES}`,
    };
  }
  return undefined;
}

export async function awaitOwedStops(
  deps: Pick<DrDeps, 'caches' | 'writer'>,
  execution: DRPlanExecution,
  plan: DRPlan,
): Promise<StartDecision | undefined> {
  const wait = findOwedStopsWait(deps.caches, execution, plan);
  return wait && holdExecutionAndRequeue(deps, POLL_MS, execution, wait);
}
