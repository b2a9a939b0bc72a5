/** A failover and its failback must not run at the same time, because each starts what the other stops (S5.67). */
import { isRealRun } from '../../../api/plan/effects/recorded.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import { hasStarted, isOpenRun, startedAt } from '../../../api/plan/runs/links.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { readLiveExecution } from '../executions.js';
import { excludesOppositeRuns, listOppositeHolders, type HolderLink } from '../lock/opposite-lock.js';
import type { HolderDeps } from '../lock/opposite-release.js';
import { executionLogFields } from '../log-fields.js';
import { findPlan } from '../start/find-plan.js';
import { meetOppositeHolders, type OppositeDecision } from './opposite-holders.js';
import { mayHaveActed } from '../status/stub.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { findEffectsHold } from '../../../api/plan/read-back/names.js';
import { asWarning, type Warning } from '../../../api/core/warning.js';

type Caches = DrDeps['caches'];

const isReversedBy = (plan: DRPlan, { metadata }: DRPlan): boolean =>
  plan.metadata.name !== metadata.name && plan.spec.reversedBy?.includes(metadata.name) === true;

const listOppositePlans = (plans: Caches['plans'], plan: DRPlan): DRPlan[] =>
  plans
    .list()
    .filter(({ metadata }) => metadata.namespace === plan.metadata.namespace)
    .filter((other) => isReversedBy(plan, other) || isReversedBy(other, plan));

/** A failover that has not fenced its old site leaves the destination of the failback running, with old data. */
export const describeOwedByOpposite = ({ plans }: Pick<Caches, 'plans'>, plan: DRPlan): Warning[] =>
  listOppositePlans(plans, plan).flatMap(({ metadata, status }) => {
    const { reason, message } = findEffectsHold(status) ?? {};
    return reason === 'StepsOwed'
      ? asWarning(
          'StepsOwed',
          `the site that this plan moves to may still be running, because plan "${metadata.name}" has steps that are ${message}`,
        )
      : [];
  });

/** Also finds a plan that this one names and that the cache lacks. */
export async function readOppositePlans(
  deps: Pick<DrDeps, 'caches' | 'kube'>,
  plan: DRPlan,
): Promise<DRPlan[]> {
  const { namespace = 'default' } = plan.metadata;
  await Promise.all((plan.spec.reversedBy ?? []).map((name) => findPlan(deps, namespace, name)));
  return listOppositePlans(deps.caches.plans, plan);
}

function meetCachedHolders(
  deps: HolderDeps,
  execution: DRPlanExecution,
  plan: DRPlan,
): Promise<OppositeDecision> {
  const { name, namespace } = plan.metadata;
  const own = deps.caches.plans.get(namespace, name) ?? plan;
  const holders = [own, ...listOppositePlans(deps.caches.plans, own)].flatMap((one) =>
    listOppositeHolders(one, name),
  );
  return meetOppositeHolders(deps, execution, plan, [
    ...new Map(holders.map((one) => [one.uid, one])).values(),
  ]);
}

/** The runs that an Emergency execution has passed when it took its locks. Those writes have left them in the cache. */
export async function listRunsToStop(
  deps: HolderDeps,
  execution: DRPlanExecution,
  plan: DRPlan,
): Promise<HolderLink[]> {
  const decision = await meetCachedHolders(deps, execution, plan);
  if (decision.kind === 'refuse' || decision.toStop.length === 0) return [];
  // If another replica has started it, these may be the runs that have preempted it since.
  const { namespace, name, uid } = execution.metadata;
  const live = await readLiveExecution(deps.kube, namespace, name);
  return live !== undefined && live.metadata.uid === uid && isOpenRun(live) && !hasStarted(live)
    ? decision.toStop
    : [];
}

const findLaterOppositeRun = (
  { graph, plans }: Caches,
  earlier: CachedExecution,
  plan: DRPlan,
): CachedExecution | undefined =>
  listOppositePlans(plans, plan)
    .flatMap(({ metadata }) => graph.unrevertedOfPlan(metadata.namespace, metadata.name))
    // A failback that waits for the owed stops has moved nothing.
    .filter((run) => isRealRun(run) && (hasStarted(run) || !isOpenRun(run)))
    .find((run) => startedAt(run) > startedAt(earlier) && mayHaveActed(run));

export function checkLaterOppositeRun(
  caches: Caches,
  { spec }: DRPlanExecution,
  plan: DRPlan,
): PlanRefusal | undefined {
  const predecessor = caches.executions.get(plan.metadata.namespace, spec.continueExecutionRef ?? '');
  const later = predecessor && findLaterOppositeRun(caches, predecessor, plan);
  return (
    later && {
      reason: 'NotNewest',
      message: `execution "${later.metadata.name}" of plan "${later.spec.planRef}" has since moved the other way, so the finished steps may no longer hold; run the plan again`,
    }
  );
}

/** For admission, which only spares the user an execution that would fail. The lock decides. */
export async function reviewOppositeRuns(
  deps: HolderDeps,
  execution: DRPlanExecution,
  plan: DRPlan,
  isFenced: boolean,
): Promise<{ refusal?: PlanRefusal | undefined; warnings: Warning[] }> {
  const later = checkLaterOppositeRun(deps.caches, execution, plan);
  const decision = excludesOppositeRuns(execution, isFenced)
    ? await meetCachedHolders(deps, execution, plan).catch((error: unknown) => {
        deps.log.warn({ ...executionLogFields(execution), err: error }, 'could not read the opposite runs');
        return undefined;
      })
    : undefined;
  const toStop = decision === undefined || decision.kind === 'refuse' ? [] : decision.toStop;
  return {
    refusal: later ?? (decision?.kind === 'refuse' ? decision.refusal : undefined),
    warnings: [
      ...toStop.map((run) =>
        asWarning(
          'StopsOtherRun',
          `execution "${run.name}" of plan "${run.plan}" moves the other way; an Emergency run stops it without a rollback`,
        ),
      ),
      ...describeOwedByOpposite(deps.caches, plan),
    ],
  };
}
