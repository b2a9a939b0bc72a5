import type { DRPlan, DRPlanExecution, DRPlanStatus } from '../../../api/plan/types.js';
import { lockHolderLogFields } from '../log-fields.js';
import { findPlan } from '../start/find-plan.js';
import { refOf } from '../../core/object-ref.js';
import { inspectLockHolder } from './lock-holder.js';
import { planBusy } from '../start/plan-checks.js';
import { recordAbandonedOnPlan, clearPlanLock, isPlanLockHeldBy } from './plan-state.js';
import type { ExecutionEnd, ExecutionIdentity } from './plan-state.js';
import { rejectStart, StartRejectedError } from '../start/start-rejected.js';
import type { DrDeps } from '../types.js';
import { updateLockOf } from './drill-lock.js';
import { decidePreemption } from '../preemption/decide.js';
import { decideLock, releaseFinishedHolder, type LockDecision, type LockRequest } from './rules.js';
import { digestActions } from '../drill/actions-digest.js';

/** Acquires and releases plan locks for executions that are about to start. */
export interface PlanLock {
  /**
   * Acquires the plan lock. A single write, conditional on the plan's resourceVersion, decides among any number of
   * executions and replicas.
   *
   * @returns false if the plan has changed since it was compiled, or the holder to preempt is still starting
   * @throws StartRejectedError if another execution holds the lock, or the plan's phase no longer allows the operation
   */
  take(execution: DRPlanExecution, plan: DRPlan, identity: ExecutionIdentity): Promise<boolean>;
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
    take: (execution, plan, identity) =>
      deps.mutex.run(`DRPlan ${plan.metadata.namespace}/${plan.metadata.name}`, () =>
        take(deps, execution, plan, identity),
      ),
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

async function take(
  deps: DrDeps,
  execution: DRPlanExecution,
  plan: DRPlan,
  identity: ExecutionIdentity,
): Promise<boolean> {
  const { caches, writer } = deps;
  const isDrill = identity.isFenced === true && identity.operation === 'Execute';
  const request: LockRequest = {
    execution,
    identity: isDrill ? { ...identity, actionsDigest: digestActions(plan, caches) } : identity,
    generation: plan.metadata.generation,
  };
  for (;;) {
    let lock: LockDecision | undefined;
    const result = await writer.status(caches.plans, refOf(plan), (current) => {
      // Entries written by different replicas are compared, so all use the API server's clock.
      const now = new Date(deps.kube.now()).toISOString();
      lock = decideLock(current, request, { now, temporal: deps.temporal });
      if (lock.kind === 'refuse') throw new StartRejectedError(lock.refusal);
      return lock.kind === 'take' ? lock.status : undefined;
    });
    if (result.kind === 'gone')
      return rejectStart('PlanNotFound', `DRPlan "${plan.metadata.name}" was deleted`);
    if (lock?.kind !== 'busy') return lock?.kind === 'take';
    const { holder } = lock;
    const state = await inspectLockHolder(deps, result.object, holder);
    if (state.kind === 'over') {
      deps.log.warn({ ...lockHolderLogFields(plan, holder), why: state.why }, 'releasing a stale plan lock');
      await writer.status(
        caches.plans,
        refOf(plan),
        ({ status }) => status && releaseFinishedHolder(status, holder, state),
      );
      continue;
    }
    const decision = decidePreemption(deps, execution, result.object);
    if (decision.kind === 'refused') throw new StartRejectedError(decision.refusal);
    if (decision.kind === 'notRequested' || identity.isFenced === true)
      throw new StartRejectedError(planBusy(plan.metadata.name, state.why));
    if (decision.kind === 'holderIsStarting') return false;
    request.preemptedUid = holder.uid;
  }
}
