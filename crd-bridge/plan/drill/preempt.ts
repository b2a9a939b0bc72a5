import { runWorkflowId } from '../../../api/plan/naming.js';
import type { DRPlan } from '../../../api/plan/types.js';
import { findHistoryEntry } from '../lock/history.js';
import type { DrDeps } from '../types.js';

/** Delay before checking that a drill has reported the cancel, or that a drill which was still starting now runs. */
const RECHECK_MS = { accepted: 5000, notRunning: 500 };

/**
 * Cancels a fenced drill while a real run holds the plan (O4.6). It reads only the two locks, so the next reconcile
 * repeats it after a crash.
 *
 * @returns the requeue delay in milliseconds, or undefined for no requeue
 */
export async function preemptDrill(
  { caches, cluster, runs }: Pick<DrDeps, 'caches' | 'cluster' | 'runs'>,
  { metadata: { namespace = 'default' }, status }: DRPlan,
): Promise<number | undefined> {
  const { currentExecution: real, currentDrill: drill, drillHistory } = status ?? {};
  if (real === undefined || drill?.uid === undefined) return undefined;
  const { name, uid } = drill;
  // A revert of leftovers only cleans up, as a cancelled drill would.
  if (findHistoryEntry(drillHistory, uid)?.operationType === 'Revert') return undefined;
  if (caches.executions.get(namespace, name)?.status?.cancelRequest !== undefined) return undefined;
  const sent = await runs.signalCancel(runWorkflowId({ cluster, namespace, name, uid }), {
    via: 'Preemption',
    reason: `execution "${real.name}" of the same plan has started`,
    requestedBy: `DRPlanExecution ${namespace}/${real.name}`,
  });
  return RECHECK_MS[sent];
}
