import type { DRPlan, DRPlanExecution, DRPlanStatus } from '../../../api/plan/types.js';
import type { ObjectReference } from '../../../api/core/schema.js';
import type { StartDecision } from '../../core/kind.js';
import { learnExecution, learnOuterRuns } from '../executions.js';
import { meetOppositeHolders } from '../reversal/opposite-holders.js';
import { awaitOtherStart } from '../start/waits.js';
import { lockHolderLogFields } from '../log-fields.js';
import { findPlan, readLivePlan } from '../start/find-plan.js';
import { refOf } from '../../core/object-ref.js';
import { inspectLockHolder } from './lock-holder.js';
import { planBusy } from '../start/plan-checks.js';
import { recordAbandonedOnPlan, clearPlanLock, holdsPlanLock, isPlanLockHeldBy } from './plan-state.js';
import type { ExecutionEnd, ExecutionIdentity } from './plan-state.js';
import { rejectStart, StartRejectedError } from '../../../api/plan/runs/start-rejected.js';
import type { DrDeps } from '../types.js';
import { updateLockOf } from './drill-lock.js';
import { decidePreemption } from '../preemption/decide.js';
import {
  decideLock,
  decideOppositeLock,
  releaseFinishedHolder,
  type LockDecision,
  type LockRequest,
} from './rules.js';
import { digestActions } from '../drill/actions-digest.js';

interface CheckedPlans {
  plan: DRPlan;
  opposite: readonly DRPlan[];
}

/** The next attempt repeats the checks, with what this one has put into the cache. */
const AGAIN: StartDecision = { kind: 'wait', ms: 0 };

/** Acquires and releases plan locks for executions that are about to start. */
export interface PlanLock {
  /**
   * Acquires the locks of the plan and of its opposite plans. For each, a single write, conditional on the plan's
   * resourceVersion, decides among any number of executions and replicas.
   *
   * @param plans as the checks of the start have seen them
   * @returns undefined once the execution holds all locks. It waits if a plan or its history has changed since the
   *   checks, or a run to preempt is still starting.
   * @throws StartRejectedError if another execution holds a lock, or the plan's phase no longer allows the operation
   */
  take(
    execution: DRPlanExecution,
    plans: CheckedPlans,
    identity: ExecutionIdentity,
  ): Promise<StartDecision | undefined>;
  /** Releases the lock of an execution that acquired it but did not start, and removes its history entry. */
  giveBack(execution: DRPlanExecution, identity: ExecutionIdentity): Promise<void>;
  /**
   * Releases the lock of an execution that another controller started. Its history entry is kept and closed with `end`.
   */
  abandon(execution: DRPlanExecution, identity: ExecutionIdentity, end: ExecutionEnd): Promise<void>;
}

/** Creates a lock that is stored in the plan's status. */
export function createPlanLock(deps: DrDeps): PlanLock {
  const { caches } = deps;

  async function updatePlanStatus(
    execution: DRPlanExecution,
    identity: ExecutionIdentity,
    next: (status: DRPlanStatus) => DRPlanStatus | undefined,
  ): Promise<void> {
    const plan = await findPlan(deps, identity.namespace, execution.spec.planRef);
    if (plan === undefined) return;
    await deps.mutex.run(`DRPlan ${plan.metadata.namespace}/${plan.metadata.name}`, () =>
      deps.writer.status(
        caches.plans,
        refOf(plan),
        ({ status }) => status && updateLockOf(status, identity.uid, next),
        // Another replica may have acquired the lock.
        { confirm: true },
      ),
    );
  }

  return {
    async take(execution, { plan, opposite }, identity) {
      const { name } = plan.metadata;
      // A holder has been through the earlier plans, and must not wait for one that was linked since.
      const isHolder = holdsPlanLock(plan.status, identity);
      const inOrder = [plan, ...opposite.filter(({ metadata }) => !isHolder || metadata.name > name)].sort(
        (a, b) => (a.metadata.name < b.metadata.name ? -1 : 1),
      );
      for (const one of inOrder) {
        const wait = await deps.mutex.run(`DRPlan ${one.metadata.namespace}/${one.metadata.name}`, () =>
          take(deps, { execution, plan, identity }, one),
        );
        if (wait !== undefined) return wait;
      }
      return undefined;
    },
    giveBack: (execution, identity) =>
      updatePlanStatus(execution, identity, (status) => {
        if (!isPlanLockHeldBy(status.currentExecution, identity)) return undefined;
        const freed = clearPlanLock(status, status.currentExecution?.uid);
        return {
          ...freed,
          executionHistory: (freed.executionHistory ?? []).filter((entry) => entry.uid !== identity.uid),
        };
      }),
    abandon: (execution, identity, end) =>
      updatePlanStatus(execution, identity, (status) => recordAbandonedOnPlan(status, identity, end)),
  };
}

interface Taker {
  execution: DRPlanExecution;
  plan: DRPlan;
  identity: ExecutionIdentity;
}

/** @param seen the execution's own plan or an opposite one */
async function take(deps: DrDeps, taker: Taker, seen: DRPlan): Promise<StartDecision | undefined> {
  const { caches, writer } = deps;
  const { execution, plan, identity } = taker;
  const isDrill = identity.isFenced === true && identity.operation === 'Execute';
  const passed = new Set<string | undefined>();
  const request: LockRequest = {
    execution,
    identity: isDrill ? { ...identity, actionsDigest: digestActions(plan, caches) } : identity,
    seen,
    passed,
  };
  for (;;) {
    let lock: LockDecision | undefined;
    const result = await writer.status(caches.plans, refOf(seen), (current) => {
      // Entries written by different replicas are compared, so all use the API server's clock.
      const now = new Date(deps.kube.now()).toISOString();
      lock =
        seen === plan
          ? decideLock(current, request, { now, temporal: deps.temporal })
          : decideOppositeLock(current, request);
      if (lock.kind === 'refuse') throw new StartRejectedError(lock.refusal);
      return lock.kind === 'take' ? lock.status : undefined;
    });
    if (result.kind === 'gone') {
      const { name } = seen.metadata;
      if (seen === plan) return rejectStart('PlanNotFound', `DRPlan "${name}" was deleted`);
      return (await readLivePlan(deps, identity.namespace, name)) === undefined ? undefined : AGAIN;
    }
    if (lock?.kind === 'opposed') {
      const decision = await meetOppositeHolders(deps, execution, plan, lock.holders);
      if (decision.kind === 'refuse') throw new StartRejectedError(decision.refusal);
      if (decision.kind === 'wait') return awaitOtherStart(deps, execution, decision.message);
      for (const { uid } of lock.holders) passed.add(uid);
    } else if (lock?.kind === 'busy') {
      const outcome = await meetHolder(deps, taker, result.object, lock.holder);
      if (outcome === 'starting') return AGAIN;
      if (outcome === 'preempted') request.preemptedUid = lock.holder.uid;
    } else return lock?.kind === 'take' ? undefined : AGAIN;
  }
}

/** @throws StartRejectedError if the holder of the execution's own plan keeps it */
async function meetHolder(
  deps: DrDeps,
  { execution, identity }: Taker,
  plan: DRPlan,
  holder: ObjectReference,
): Promise<'released' | 'starting' | 'preempted'> {
  const state = await inspectLockHolder(deps, plan, holder);
  if (state.kind === 'over') {
    deps.log.warn({ ...lockHolderLogFields(plan, holder), why: state.why }, 'releasing a stale plan lock');
    await deps.writer.status(
      deps.caches.plans,
      refOf(plan),
      ({ status }) => status && releaseFinishedHolder(status, holder, state),
    );
    return 'released';
  }
  if (decidePreemption(deps, execution, plan).kind !== 'notRequested') {
    // A holder that the cache lacks may still be starting, or be part of another run.
    const live = await learnExecution(deps, identity.namespace, holder.name);
    if (live !== undefined) await learnOuterRuns(deps, identity.namespace, live);
  }
  const decision = decidePreemption(deps, execution, plan);
  if (decision.kind === 'refused') throw new StartRejectedError(decision.refusal);
  if (decision.kind === 'notRequested' || identity.isFenced === true)
    throw new StartRejectedError(planBusy(plan.metadata.name, state.why));
  return decision.kind === 'holderIsStarting' ? 'starting' : 'preempted';
}
