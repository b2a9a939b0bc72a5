import { isTerminalExecution } from '../../../api/core/phase.js';
import type { ReleaseCause } from '../../core/kind.js';
import { isInOtherTemporal } from '../../core/temporal-identity.js';
import { findPlan } from '../start/find-plan.js';
import { refOf } from '../../core/object-ref.js';
import { executionIdentityOf } from '../start/identity.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { upsertHistoryEntry, findHistoryEntry } from './history.js';
import { recordEndOnPlan, isPlanLockHeldBy } from './plan-state.js';
import { lockViewOf, updateLockOf } from './drill-lock.js';
import type { DRPlanStatus } from '../../../api/plan/types.js';
import type { ExecutionEnd, ExecutionIdentity } from './plan-state.js';
import { readExecutionEnd } from './rules.js';

/**
 * Closes the plan's history entry for an execution that is being deleted, because the entry outlives the execution. If
 * the run may still be active, the lock is kept and the plan reconciler releases it later.
 */
export async function closeHistoryEntry(
  deps: Pick<DrDeps, 'caches' | 'kube' | 'mutex' | 'runs' | 'writer'>,
  execution: CachedExecution,
  cause: ReleaseCause,
): Promise<void> {
  const { caches, runs, writer } = deps;
  const identity = executionIdentityOf(execution);
  const plan = await findPlan(deps, identity.namespace, execution.spec.planRef);
  if (plan === undefined) return;
  const view = lockViewOf(plan.status, identity.uid);
  const isHolder = isPlanLockHeldBy(view?.currentExecution, identity);
  const entry = findHistoryEntry(view?.executionHistory, identity.uid);
  const mayStillRun =
    cause === 'late' ||
    cause === 'forced' ||
    (cause === 'neverStarted' && isInOtherTemporal(entry?.temporal, await runs.readIdentity()));
  const end = readExecutionEnd(execution) ?? { phase: 'Cancelled', completionTime: new Date().toISOString() };
  // A terminal entry is final, so a stale cache is safe to trust here.
  if (!isHolder && entry !== undefined && isTerminalExecution(entry.phase)) return;
  await deps.mutex.run(`DRPlan ${identity.namespace}/${plan.metadata.name}`, () =>
    writer.status(
      caches.plans,
      refOf(plan),
      ({ status }) => {
        if (status === undefined) return undefined;
        if (!mayStillRun) return recordEndOnPlan(status, identity, end);
        return updateLockOf(status, identity.uid, (own) => closeEntryOnly(own, identity, end));
      },
      { confirm: true },
    ),
  );
}

/** Closes the entry but keeps the lock. */
function closeEntryOnly(
  status: DRPlanStatus,
  identity: ExecutionIdentity,
  end: ExecutionEnd,
): DRPlanStatus | undefined {
  const known = findHistoryEntry(status.executionHistory, identity.uid);
  if (known === undefined && !isPlanLockHeldBy(status.currentExecution, identity)) return undefined;
  if (isTerminalExecution(known?.phase)) return undefined;
  const { name, namespace, uid, operation: operationType } = identity;
  const entry = { name, namespace, uid, operationType, ...end };
  return { ...status, executionHistory: upsertHistoryEntry(status.executionHistory, entry) };
}
