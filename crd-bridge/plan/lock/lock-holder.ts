import { isTerminalExecution } from '../../../api/core/phase.js';
import { runWorkflowId } from '../../../api/plan/naming.js';
import type { ObjectReference } from '../../../api/core/schema.js';
import type { DRPlan, DRPlanExecution, DRPlanStatus } from '../../../api/plan/types.js';
import { isInOtherTemporal } from '../../core/temporal-identity.js';
import { readLiveExecution } from '../executions.js';
import { findHistoryEntry } from './history.js';
import { executionIdentityOf, formatTemporalIdentity } from '../start/identity.js';
import { recordEndOnPlan, clearPlanLock } from './plan-state.js';
import type { ExecutionEnd, ExecutionIdentity } from './plan-state.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { inspectRunLeftovers } from './run-leftovers.js';
import type { RunLeftoversDeps } from './run-leftovers.js';
import { drillRecordOf } from '../drill/result.js';
import { listLockHolders, lockViewOf, updateLockOf } from './drill-lock.js';

/** Whether the holder of a plan lock still needs the lock. */
export type LockHolderState =
  | {
      kind: 'live';
      why: string;
      /** The execution was deleted, so only the plan reconciler still tracks its run. */
      isGone?: true;
    }
  /** The holder has finished or never existed, so the lock can be released. */
  | {
      kind: 'over';
      why: string;
      /** How the holder ended, if its execution still exists. */
      ended?: { execution: ExecutionIdentity; end: ExecutionEnd };
    };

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
  const cached = deps.caches.executions.get(namespace, name);
  // The common case needs no request: an execution that is running in the cache was running a moment ago.
  if (cached !== undefined && matchesUid(cached, uid) && !isTerminalExecution(cached.status?.phase)) {
    return liveHolder(name, cached.status?.phase);
  }
  const object = await readLiveExecution(deps.kube, namespace, name);
  if (object !== undefined && matchesUid(object, uid)) {
    const end = readExecutionEnd(object);
    if (end === undefined) return liveHolder(name, object.status?.phase);
    return {
      kind: 'over',
      why: `execution "${name}" is ${end.phase}`,
      ended: { execution: executionIdentityOf(object), end },
    };
  }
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

/** Returns how an execution ended according to its own status, or undefined if it has not ended. */
export function readExecutionEnd({ status }: DRPlanExecution): ExecutionEnd | undefined {
  const { phase, startTime, completionTime } = status ?? {};
  if (!isTerminalExecution(phase)) return undefined;
  return {
    phase: phase as ExecutionEnd['phase'],
    ...(startTime !== undefined && { startTime }),
    completionTime: completionTime ?? new Date().toISOString(),
    ...drillRecordOf(status),
    measured: status?.objectives?.rto?.measured,
  };
}

/**
 * Releases the lock of a finished holder and records what its completion should have recorded: the full result if the
 * execution still shows how it ended, otherwise only that it is no longer running. Guarded by UID, like every
 * completion.
 */
export function releaseFinishedHolder(
  status: DRPlanStatus,
  holder: ObjectReference,
  { ended }: Extract<LockHolderState, { kind: 'over' }>,
): DRPlanStatus {
  if (!listLockHolders(status).some(({ uid }) => uid === holder.uid)) return status;
  if (ended !== undefined) return recordEndOnPlan(status, ended.execution, ended.end);
  return updateLockOf(status, holder.uid, (view) => releaseDeletedHolder(view, holder));
}

function releaseDeletedHolder(status: DRPlanStatus, holder: ObjectReference): DRPlanStatus {
  const { uid } = holder;
  const entries = status.executionHistory ?? [];
  // History entries and locks written by bcs-drplan-controller have no UID.
  const open = entries.find(
    (entry) =>
      !isTerminalExecution(entry.phase) &&
      (uid === undefined ? entry.uid === undefined && entry.name === holder.name : entry.uid === uid),
  );
  const freed = clearPlanLock(status, uid);
  if (open === undefined) return freed;
  const closed = { ...open, phase: 'Cancelled', completionTime: new Date().toISOString() };
  return { ...freed, executionHistory: entries.map((entry) => (entry === open ? closed : entry)) };
}

const matchesUid = (object: CachedExecution, uid: string | undefined): boolean =>
  uid === undefined || object.metadata.uid === uid;

const liveHolder = (name: string, phase: string | undefined): LockHolderState => ({
  kind: 'live',
  why: `execution "${name}" is ${phase ?? 'Pending'}; wait for it to finish, or cancel it`,
});
