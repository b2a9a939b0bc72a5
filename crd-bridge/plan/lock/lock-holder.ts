import { runWorkflowId } from '../../../api/plan/naming.js';
import type { ObjectReference } from '../../../api/core/schema.js';
import type { DRPlan } from '../../../api/plan/types.js';
import { isInOtherTemporal } from '../../core/temporal-identity.js';
import { readLiveExecution } from '../executions.js';
import { findHistoryEntry } from './history.js';
import { formatTemporalIdentity } from '../start/identity.js';
import type { DrDeps } from '../types.js';
import { classifyHolder, type LockHolderState } from './rules.js';
import { inspectRunLeftovers } from './run-leftovers.js';
import type { RunLeftoversDeps } from './run-leftovers.js';
import { lockViewOf } from './drill-lock.js';

/**
 * Determines the state of a plan lock's holder from the live object and from Temporal. Caches can be stale, and
 * releasing the lock of an active run would let two runs act at once.
 *
 * @param options.isActing whether to also terminate and settle the leftovers of a run that was ended externally and
 *   whose execution was deleted
 */
export async function inspectLockHolder(
  deps: Pick<DrDeps, 'kube' | 'caches' | 'temporal'> & RunLeftoversDeps,
  plan: DRPlan,
  holder: ObjectReference,
  { isActing = false }: { isActing?: boolean } = {},
): Promise<LockHolderState> {
  const namespace = holder.namespace ?? plan.metadata.namespace ?? 'default';
  const { name, uid } = holder;
  const cached = classifyHolder(holder, deps.caches.executions.get(namespace, name));
  // The common case needs no request: an execution that is running in the cache was running a moment ago.
  if (cached?.kind === 'live') return cached;
  const state = classifyHolder(holder, await readLiveExecution(deps.kube, namespace, name));
  if (state !== undefined) return state;
  if (uid === undefined) return { kind: 'over', why: `execution "${name}" does not exist` };
  const recordedTemporal = findHistoryEntry(lockViewOf(plan.status, uid)?.executionHistory, uid)?.temporal;
  if (isInOtherTemporal(recordedTemporal, deps.temporal)) {
    return {
      kind: 'live',
      why: `execution "${name}" was deleted, and its run is in ${formatTemporalIdentity(recordedTemporal)}, but the bridge is connected to ${formatTemporalIdentity(deps.temporal)}; connect the bridge to the recorded Temporal or, once you know that the run has finished, remove status.${plan.status?.currentDrill?.uid === uid ? 'currentDrill' : 'currentExecution'} from the plan`,
    };
  }
  const run = await deps.runs.describe(runWorkflowId({ cluster: deps.cluster, namespace, name, uid }));
  const isGone = true;
  if (run?.state === 'Running')
    return {
      kind: 'live',
      isGone,
      why: `execution "${name}" was deleted, but its run "${run.workflowId}" has not ended yet; wait for it or, if it is stuck, end it with "drover cancel ${name} -n ${namespace} --terminate"`,
    };
  const remains = run === undefined ? undefined : await inspectRunLeftovers(deps, run, isActing);
  return remains === undefined
    ? { kind: 'over', why: `execution "${name}" does not exist and has no open run` }
    : {
        kind: 'live',
        isGone,
        why: `execution "${name}" was deleted and its run has ended, but the plan is still waiting for ${remains}`,
      };
}
