/** The decisions about a plan's lock. `plan-lock.ts` and `lock-holder.ts` read and write for them. */
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import type { DRPlan, DRPlanExecution, DRPlanStatus } from '../../../api/plan/types.js';
import type { ObjectReference } from '../../../api/core/schema.js';
import { drillRecordOf } from '../drill/result.js';
import { executionIdentityOf } from '../start/identity.js';
import { checkPlanPhase } from '../start/plan-checks.js';
import { hasHistoryChanged } from '../start/recent-runs.js';
import type { DrDeps } from '../types.js';
import { listLockHolders, updateLockOf } from './drill-lock.js';
import {
  acquireOppositeLock,
  excludesOppositeRuns,
  holdsOppositeLock,
  listOppositeHolders,
  type HolderLink,
} from './opposite-lock.js';
import {
  acquirePlanLock,
  clearPlanLock,
  displaceHolder,
  findBlockingHolder,
  holdsPlanLock,
  recordEndOnPlan,
  type ExecutionEnd,
  type ExecutionIdentity,
} from './plan-state.js';

export interface LockRequest {
  execution: DRPlanExecution;
  identity: ExecutionIdentity;
  /** The plan as the checks of the start have seen it. */
  seen: DRPlan;
  /** The UIDs of the opposite holders that have ended, that it is part of, or that it will stop. */
  passed: ReadonlySet<string | undefined>;
  /** The holder that this execution may displace. */
  preemptedUid?: string | undefined;
}

export type LockDecision =
  | { kind: 'take'; status: DRPlanStatus | undefined }
  | { kind: 'busy'; holder: ObjectReference }
  | { kind: 'opposed'; holders: HolderLink[] }
  | { kind: 'refuse'; refusal: PlanRefusal }
  | { kind: 'outdated' };

export function decideLock(
  plan: DRPlan,
  request: LockRequest,
  { now, temporal }: { now: string; temporal: DrDeps['temporal'] },
): LockDecision {
  const { execution, identity, seen, preemptedUid } = request;
  if (plan.metadata.generation !== seen.metadata.generation) return { kind: 'outdated' };
  const refusal = checkPlanPhase(execution, plan, identity);
  if (refusal !== undefined) return { kind: 'refuse', refusal };
  const { status: held = {} } = plan;
  const displaces = preemptedUid !== undefined && held.currentExecution?.uid === preemptedUid;
  const status = displaces ? displaceHolder(held, identity) : held;
  const holder = findBlockingHolder(status, identity);
  if (holder !== undefined) return { kind: 'busy', holder };
  const obstacle = holdsPlanLock(held, identity) ? undefined : findObstacle(plan, request);
  return obstacle ?? { kind: 'take', status: acquirePlanLock(status, identity, now, temporal) };
}

/** @param plan one that `reversedBy` links to the execution's own */
export function decideOppositeLock(plan: DRPlan, request: LockRequest): LockDecision {
  const { execution, identity } = request;
  if (holdsOppositeLock(plan.status, identity)) return { kind: 'take', status: undefined };
  return (
    findObstacle(plan, request) ?? {
      kind: 'take',
      status: acquireOppositeLock(plan.status, identity, execution.spec.planRef),
    }
  );
}

function findObstacle(
  plan: DRPlan,
  { execution, identity, seen, passed }: LockRequest,
): LockDecision | undefined {
  const holders = excludesOppositeRuns(execution, identity.isFenced === true)
    ? listOppositeHolders(plan, execution.spec.planRef).filter(({ uid }) => !passed.has(uid))
    : [];
  if (holders.length > 0) return { kind: 'opposed', holders };
  return hasHistoryChanged(seen, plan) ? { kind: 'outdated' } : undefined;
}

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

/** @returns undefined if the execution of that name is not the holder, which has then been deleted */
export function classifyHolder(
  { name, uid }: ObjectReference,
  execution: DRPlanExecution | undefined,
): LockHolderState | undefined {
  if (execution === undefined || (uid !== undefined && execution.metadata.uid !== uid)) return undefined;
  const why = `execution "${name}" is ${execution.status?.phase ?? 'Pending'}`;
  const end = readExecutionEnd(execution);
  return end === undefined
    ? { kind: 'live', why: `${why}; wait for it to finish, or cancel it` }
    : { kind: 'over', why, ended: { execution: executionIdentityOf(execution), end } };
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
