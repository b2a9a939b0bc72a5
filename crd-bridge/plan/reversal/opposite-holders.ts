/** Decides what an execution does about the opposite runs that hold a lock (S5.67). It trusts no cache. */
import { isSkipAllRevert } from '../../../api/plan/effects/skip-all.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import { findParentReference, hasStarted, isOpenRun, startedAt } from '../../../api/plan/runs/links.js';
import { hasRecovered, isCatchUp } from '../../../api/plan/runs/owed-steps.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { learnExecution, learnOuterRuns } from '../executions.js';
import type { HolderLink } from '../lock/opposite-lock.js';
import { inspectOppositeHolder, type HolderDeps } from '../lock/opposite-release.js';
import { requestedAt } from '../preemption/decide.js';

/** An execution and those that it is nested in, innermost first. Empty if it has been deleted. */
type Lineage = readonly DRPlanExecution[];

interface OppositeRun extends HolderLink {
  lineage: Lineage;
}

export type OppositeDecision =
  /** The execution may take the lock, and must stop these runs before its start. */
  | { kind: 'pass'; toStop: HolderLink[] }
  /** The other run may not exist yet, so it could miss the signal. */
  | { kind: 'wait'; message: string; toStop: HolderLink[] }
  | { kind: 'refuse'; refusal: PlanRefusal };

/** @param plan the execution's own */
export async function meetOppositeHolders(
  deps: HolderDeps,
  execution: DRPlanExecution,
  plan: DRPlan,
  holders: readonly HolderLink[],
): Promise<OppositeDecision> {
  if (holders.length === 0) return { kind: 'pass', toStop: [] };
  const { namespace } = plan.metadata;
  const own = [execution, ...(await learnOuterRuns(deps, namespace, execution))];
  // The reverts of several attempts are one operation, and each stays open until the next has ended.
  const related = new Set(own.map(({ metadata }) => metadata.uid));
  for (let run = own.at(-1); run?.spec.operationType === 'Revert';) {
    const earlier = findParentReference(run);
    if (earlier === undefined || related.has(earlier.uid)) break;
    run = await learnExecution(deps, namespace, earlier.name);
    if (run?.spec.operationType === 'Revert') related.add(earlier.uid);
  }
  const others = holders.filter(({ uid }) => uid === undefined || !related.has(uid));
  const runs = await Promise.all(others.map((holder) => readOpenRun(deps, plan, holder)));
  const predecessor = deps.caches.executions.get(namespace, execution.spec.continueExecutionRef ?? '');
  return decideOnOppositeRuns(runs.flat(), {
    isEmergency: isEmergency(own) && (predecessor === undefined || !hasRecovered(predecessor)),
    requested: requestedAt(own.at(-1) ?? execution) ?? Infinity,
  });
}

async function readOpenRun(deps: HolderDeps, plan: DRPlan, holder: HolderLink): Promise<OppositeRun[]> {
  const { namespace } = plan.metadata;
  const run = await learnExecution(deps, namespace, holder.name);
  if (run === undefined || (holder.uid ?? run.metadata.uid) !== run.metadata.uid)
    return (await inspectOppositeHolder(deps, plan, holder)).kind === 'live'
      ? [{ ...holder, lineage: [] }]
      : [];
  if (!isOpenRun(run) || isSkipAllRevert(run.spec)) return [];
  return [{ ...holder, lineage: [run, ...(await learnOuterRuns(deps, namespace, run))] }];
}

/** A catch-up has that mode too, but is no emergency. */
const isEmergency = (lineage: Lineage): boolean =>
  lineage[0]?.spec.operationType === 'Execute' &&
  lineage[0].spec.runMode === 'Emergency' &&
  !lineage.some(({ status }) => isCatchUp(status) || status?.preemptedBy !== undefined);

function decideOnOppositeRuns(
  runs: readonly OppositeRun[],
  own: { isEmergency: boolean; requested: number },
): OppositeDecision {
  const describe = ({ name, plan }: HolderLink): string =>
    `execution "${name}" of plan "${plan}" moves the other way`;
  const refuse = (run: HolderLink, rest: string): OppositeDecision => ({
    kind: 'refuse',
    refusal: { reason: 'PlanBusy', message: `${describe(run)} ${rest}` },
  });
  if (runs[0] !== undefined && !own.isEmergency)
    return refuse(
      runs[0],
      'and has not ended; wait for it, cancel it, or start an Emergency run, which stops it',
    );
  const starting = runs.find(({ lineage: [run] }) => run !== undefined && !hasStarted(run));
  const toStop = runs.filter(({ lineage: [run] }) => run === undefined || hasStarted(run));
  // A request from before the other run's start cannot have been meant to stop it.
  const unforeseen = toStop.find(({ lineage }) => {
    const outermost = lineage.at(-1);
    return outermost !== undefined && isEmergency(lineage) && own.requested < startedAt(outermost);
  });
  if (unforeseen !== undefined)
    return refuse(
      unforeseen,
      'and is an Emergency run too, which started after this one was requested; follow it, or to stop it, create a new Emergency run',
    );
  return starting === undefined
    ? { kind: 'pass', toStop }
    : {
        kind: 'wait',
        toStop,
        message: `${describe(starting)} and is still starting; this one waits for that start`,
      };
}
