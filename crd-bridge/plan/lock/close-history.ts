import { isTerminalExecution } from '../../../api/core/phase.js';
import type { ReleaseCause } from '../../core/kind.js';
import { isInOtherTemporal } from '../../core/temporal-identity.js';
import { findPlan } from '../start/find-plan.js';
import { refOf } from '../../core/object-ref.js';
import { executionIdentityOf } from '../start/identity.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { upsertHistoryEntry, findHistoryEntry } from './history.js';
import { readExecutionEnd } from './lock-holder.js';
import { recordEndOnPlan, isPlanLockHeldBy } from './plan-state.js';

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
  const isHolder = isPlanLockHeldBy(plan.status?.currentExecution, identity);
  const entry = findHistoryEntry(plan.status?.executionHistory, identity.uid);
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
        const known = findHistoryEntry(status.executionHistory, identity.uid);
        if (known === undefined && !isPlanLockHeldBy(status.currentExecution, identity)) return undefined;
        if (isTerminalExecution(known?.phase)) return undefined;
        return {
          ...status,
          executionHistory: upsertHistoryEntry(status.executionHistory, {
            name: identity.name,
            namespace: identity.namespace,
            uid: identity.uid,
            operationType: identity.operation,
            ...end,
          }),
        };
      },
      { confirm: true },
    ),
  );
}
