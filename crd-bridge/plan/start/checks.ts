/**
 * Checks that prevent an execution from starting accidentally, late or twice (docs/dev/contracts/plans/5-executions.md#starting-an-execution). They
 * use only the object and its plan's history.
 */
import { ANNOTATIONS, COPY_STAMP } from '../../../api/core/group.js';
import { originalNameOf } from '../../../api/plan/runs/copy-name.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { START_DEADLINE_SECONDS } from '../../../api/core/start-deadline.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import type { DRPlanExecution, DRPlanStatus } from '../../../api/plan/types.js';
import { isGitOps, findRestoreKey, findGitOpsTrackingKey } from '../../../api/core/foreign-marks.js';
import { checkRequestTime, requestTooOld } from '../../core/admission/request-time.js';

/** The reason for an execution that another controller started but did not finish. */
export const ABANDONED_REASON = 'AbandonedByPreviousController';

/** The latest time that a Date can represent. A later deadline means no deadline. */
const MAX_DATE_MS = 8.64e15;

/**
 * Returns the time after which an execution never starts: the earlier of its creation and request times, plus its
 * deadline. Once a proposal is open, its own timeout applies, and the deadline counts again from the approval (O8.4).
 */
export function startDeadline({ metadata, spec, status }: DRPlanExecution): Date {
  const ms = (spec.startDeadlineSeconds ?? START_DEADLINE_SECONDS) * 1000;
  if (status?.approval !== undefined) {
    const { decisionTime } = status.approval;
    return new Date(
      Math.min(decisionTime === undefined ? Infinity : Date.parse(decisionTime) + ms, MAX_DATE_MS),
    );
  }
  const created = Date.parse(metadata.creationTimestamp ?? '') + ms;
  const requested = spec.requestedAt === undefined ? created : Date.parse(spec.requestedAt) + ms;
  return new Date(Math.min(created, requested, MAX_DATE_MS));
}

/** A continuation that has stopped its predecessor may have waited long for its end, and must not fail for that. */
export function workerDeadline(execution: DRPlanExecution, nowMs: number): Date {
  const { preempt, continueExecutionRef, startDeadlineSeconds = START_DEADLINE_SECONDS } = execution.spec;
  return preempt === true && continueExecutionRef !== undefined
    ? new Date(nowMs + startDeadlineSeconds * 1000)
    : startDeadline(execution);
}

/** Rejects a copy of an execution that has already run, in another cluster or earlier in this one. */
export function checkRestored({ metadata, status }: DRPlanExecution): PlanRefusal | undefined {
  const restored = (why: string): PlanRefusal => restoredCopy(why, status);
  const stamp = metadata.annotations?.[ANNOTATIONS.stamp];
  const key = findRestoreKey(metadata);
  if (key !== undefined) return restored(`it has "${key}", which was set by a restore tool`);
  if (stamp === COPY_STAMP)
    return restored('it was created with metadata that only an earlier execution can have');
  return stamp === undefined || stamp === metadata.uid
    ? undefined
    : restored(`it has the stamp of execution ${stamp}, but its own UID is ${metadata.uid}`);
}

function restoredCopy(why: string, status: DRPlanExecution['status']): PlanRefusal {
  // For a copy with a status: the original was running at backup time and may have continued.
  const run = isTerminalExecution(status?.phase) ? undefined : status?.temporal?.workflowId;
  const more =
    run === undefined
      ? ''
      : `; at backup time it was running as "${run}", and that run's later progress is unknown here: check the run in its Temporal before reverting this execution`;
  return {
    reason: 'RestoredCopy',
    message: `not started: this is a copy of an execution, ${why}${more}; to run the plan intentionally, create a new execution without these labels and annotations`,
  };
}

/** Rejects an execution that another controller started: it has a phase but none of Drover's stamps. */
export function checkAbandoned(execution: DRPlanExecution): PlanRefusal | undefined {
  const phase = execution.status?.phase;
  if (
    phase === undefined ||
    phase === '' ||
    execution.status?.temporal !== undefined ||
    execution.metadata.annotations?.[ANNOTATIONS.stamp] !== undefined ||
    execution.metadata.annotations?.[ANNOTATIONS.admission] !== undefined
  ) {
    return undefined;
  }
  return {
    reason: ABANDONED_REASON,
    message: `another controller left this execution in phase ${phase}, and its progress is unknown; check what it has done, then create a new execution to run the plan intentionally`,
  };
}

/**
 * Rejects a run that would use a different account than the one its requester was authorized for, because the plan or
 * the installation has changed since admission.
 */
export function checkAuthorizedAs({ metadata }: DRPlanExecution, actsAs: string): PlanRefusal | undefined {
  const recorded = metadata.annotations?.[ANNOTATIONS.authorizedAs];
  if (recorded === undefined || recorded === actsAs) return undefined;
  return {
    reason: 'AccountChanged',
    message: `not started: it was authorized to run as ${recorded}, but would now run as ${actsAs}; check the plan's serviceAccountName, then create a new execution`,
  };
}

/** Whether executions managed by a GitOps tool must set `spec.requestedAt`. */
export type GitOpsExecutions = 'RequestedAt' | 'AsBefore';

/**
 * Checks the time at which an execution was requested, which can differ from its creation time. A hub that is rebuilt
 * from Git recreates the executions stored there, and must not repeat an earlier failover.
 */
export function checkRequestedAt(
  execution: DRPlanExecution,
  now: Date,
  gitOps: GitOpsExecutions,
): PlanRefusal | undefined {
  // A proposal passed this check before it was opened.
  if (execution.status?.approval !== undefined) return undefined;
  const { requestedAt, startDeadlineSeconds = START_DEADLINE_SECONDS } = execution.spec;
  if (requestedAt === undefined) {
    if (gitOps === 'AsBefore' || !isGitOps(execution.metadata)) return undefined;
    return requestTooOld(
      `"${findGitOpsTrackingKey(execution.metadata) ?? ''}" shows that a GitOps tool manages this execution, but it has no request time`,
      RERUN_HINT,
    );
  }
  return checkRequestTime({ requestedAt, seconds: startDeadlineSeconds }, { now, again: RERUN_HINT });
}

/** The fix suggested for an expired request. */
const RERUN_HINT = 'to run the plan now, create an execution';

/** Nothing starts for a preempted execution: neither its own run, nor a nested one. */
export const checkPreempted = ({ status }: DRPlanExecution): PlanRefusal | undefined =>
  status?.preemptedBy && {
    reason: 'Preempted',
    message: `not started: execution "${status.preemptedBy.name}" has taken over`,
  };

/** Rejects an execution that has missed its start deadline. */
export function checkDeadline(execution: DRPlanExecution, now: Date): PlanRefusal | undefined {
  const deadline = startDeadline(execution);
  if (Number.isNaN(deadline.getTime()) || now <= deadline) return undefined;
  const seconds = execution.spec.startDeadlineSeconds ?? START_DEADLINE_SECONDS;
  const decided = execution.status?.approval?.decisionTime;
  const since =
    decided === undefined ? `created at ${execution.metadata.creationTimestamp}` : `decided at ${decided}`;
  return {
    reason: 'StartDeadlineExceeded',
    message: `not started: it was ${since} and had to start within ${seconds}s (spec.startDeadlineSeconds), by ${deadline.toISOString()}; to run the plan now, create a new execution`,
  };
}

/**
 * Rejects an execution that a GitOps tool has recreated under a name that has already run. A history entry without a
 * UID was written by bcs-drplan-controller. Its run predates this bridge, so it is a different run.
 */
export function checkNameReused(
  { metadata }: DRPlanExecution,
  plan: DRPlanStatus | undefined,
): PlanRefusal | undefined {
  const tracked = findGitOpsTrackingKey(metadata);
  if (tracked === undefined) return undefined;
  const earlier = [...(plan?.executionHistory ?? []), ...(plan?.drillHistory ?? [])].find(
    (entry) => originalNameOf(entry.name) === metadata.name && entry.uid !== metadata.uid,
  );
  if (earlier === undefined) return undefined;
  return {
    reason: 'NameReused',
    message: `not started: an execution named "${metadata.name}" has run before (${earlier.phase}, ${earlier.uid === undefined ? 'under the previous controller' : `uid ${earlier.uid}`}), and "${tracked}" shows that a GitOps tool has reapplied it; to run the plan intentionally, use a new name`,
  };
}
