/** A failover and its failback must not run at the same time, because each starts what the other stops (S5.67). */
import { drillSpecOf } from '../../../api/plan/drill/fenced.js';
import { isRealRun } from '../../../api/plan/effects/recorded.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import { hasStarted, isOpenRun, startedAt } from '../../../api/plan/runs/links.js';
import { hasRecovered } from '../../../api/plan/runs/owed-steps.js';
import { findRoot } from '../../../api/plan/runs/relations.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { mayHaveActed } from '../status/stub.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { findEffectsHold } from '../../../api/plan/read-back/names.js';

type Caches = DrDeps['caches'];

const isReversedBy = (plan: DRPlan, { metadata }: DRPlan): boolean =>
  plan.metadata.name !== metadata.name && plan.spec.reversedBy?.includes(metadata.name) === true;

const listOppositePlans = (plans: Caches['plans'], plan: DRPlan): DRPlan[] =>
  plans
    .list()
    .filter(({ metadata }) => metadata.namespace === plan.metadata.namespace)
    .filter((other) => isReversedBy(plan, other) || isReversedBy(other, plan));

/** A failover that has not fenced its old site leaves the destination of the failback running, with old data. */
export const describeOwedByOpposite = ({ plans }: Pick<Caches, 'plans'>, plan: DRPlan): string[] =>
  listOppositePlans(plans, plan).flatMap(({ metadata, status }) => {
    const { reason, message } = findEffectsHold(status) ?? {};
    return reason === 'StepsOwed'
      ? `the site that this plan moves to may still be running, because plan "${metadata.name}" has steps that are ${message}`
      : [];
  });

/** The real runs that hold a plan for the other direction. */
export function listOppositeRuns(
  { graph, plans }: Caches,
  execution: DRPlanExecution,
  plan: DRPlan,
): CachedExecution[] {
  const { operationType, runMode } = execution.spec;
  if (operationType !== 'Execute' || runMode === 'Preview' || drillSpecOf({ plan, runMode }) !== undefined)
    return [];
  const { namespace } = plan.metadata;
  const rootOf = (run: DRPlanExecution): string | undefined => findRoot(graph, run).metadata.uid;
  return listOppositePlans(plans, plan)
    .flatMap(
      ({ status }) => (status?.currentExecution && graph.find(namespace, status.currentExecution)) ?? [],
    )
    .filter((run) => isOpenRun(run) && isRealRun(run) && rootOf(run) !== rootOf(execution));
}

const findLaterOppositeRun = (
  { graph, plans }: Caches,
  earlier: CachedExecution,
  plan: DRPlan,
): CachedExecution | undefined =>
  listOppositePlans(plans, plan)
    .flatMap(({ metadata }) => graph.unrevertedOfPlan(metadata.namespace, metadata.name))
    // A failback that waits for the owed stops has moved nothing.
    .filter((run) => !isOpenRun(run) || hasStarted(run))
    .find((run) => isRealRun(run) && startedAt(run) > startedAt(earlier) && mayHaveActed(run));

/** An Emergency run stops such runs instead. A catch-up has that mode too, but is no emergency. */
export function checkOppositeRuns(
  caches: Caches,
  execution: DRPlanExecution,
  plan: DRPlan,
): PlanRefusal | undefined {
  const { metadata, spec } = execution;
  const predecessor = caches.executions.get(metadata.namespace, spec.continueExecutionRef ?? '');
  const later = predecessor && findLaterOppositeRun(caches, predecessor, plan);
  if (later !== undefined)
    return {
      reason: 'NotNewest',
      message: `execution "${later.metadata.name}" of plan "${later.spec.planRef}" has since moved the other way, so the finished steps may no longer hold; run the plan again`,
    };
  if (spec.runMode === 'Emergency' && (predecessor === undefined || !hasRecovered(predecessor)))
    return undefined;
  const [other] = listOppositeRuns(caches, execution, plan);
  return (
    other && {
      reason: 'PlanBusy',
      message: `execution "${other.metadata.name}" of plan "${other.spec.planRef}" moves the other way and has not ended; wait for it, cancel it, or start an Emergency run, which stops it`,
    }
  );
}

export const warnAboutOppositeRuns = (caches: Caches, execution: DRPlanExecution, plan: DRPlan): string[] => [
  ...listOppositeRuns(caches, execution, plan).map(
    ({ metadata, spec }) =>
      `execution "${metadata.name}" of plan "${spec.planRef}" moves the other way; an Emergency run stops it without a rollback`,
  ),
  ...describeOwedByOpposite(caches, plan),
];
