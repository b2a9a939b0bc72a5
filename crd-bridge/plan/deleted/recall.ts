/** Gives a plan that was deleted and applied again the state that its runs show (S5.69). Pure. */
import { API_VERSION } from '../../../api/core/group.js';
import { isRealRun } from '../../../api/plan/effects/recorded.js';
import type { RunGraph } from '../../../api/plan/runs/graph.js';
import { byNewestStart, startedAt } from '../../../api/plan/runs/links.js';
import { isRevertedOrReversed } from '../../../api/plan/runs/reversal.js';
import type { DRPlan } from '../../../api/plan/types.js';
import type { CachedExecution } from '../types.js';
import { isKeptCopy } from './copies.js';

/** Changes only a plan that has no status yet. */
export function withRunInEffect(plan: DRPlan, graph: RunGraph<CachedExecution>): DRPlan {
  if (plan.status?.phase !== undefined) return plan;
  const { namespace, name, creationTimestamp = '' } = plan.metadata;
  // A restore creates a plan before its runs, and then writes the plan's status itself.
  const isRestoredWithPlan = (run: CachedExecution): boolean => {
    const createdAt = Date.parse(run.metadata.creationTimestamp ?? '');
    return createdAt >= Date.parse(creationTimestamp) && startedAt(run) < createdAt && !isKeptCopy(run);
  };
  const [newest] = graph
    .ofPlan(namespace, name)
    .filter((run) => isRealRun(run) && run.status?.phase === 'Succeeded' && run.stub?.kept !== 'Foreign')
    .filter((run) => !isRestoredWithPlan(run) && !(run.spec.mode === 'Delete' && isRevertedOrReversed(run)))
    .sort(byNewestStart);
  if (newest === undefined || newest.spec.mode === 'Delete' || isRevertedOrReversed(newest)) return plan;
  const { name: run, uid } = newest.metadata;
  return {
    ...plan,
    status: {
      ...plan.status,
      phase: 'Executed',
      executedBy: { apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace, name: run, uid },
      lastExecutionRef: run,
      lastExecutionTime: newest.status?.completionTime,
    },
  };
}
