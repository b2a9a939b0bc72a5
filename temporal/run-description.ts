import type { Client, WorkflowExecutionDescription } from '@temporalio/client';
import { isNewerQueue, NewerReleaseError } from '../api/core/release.js';
import type { SnapshotRef } from '../workflows/plan/contract.js';
import { ignoreWorkflowNotFound } from './calls.js';
import type { TemporalCall } from './calls.js';
import { findFailingActivity, findFailingTask, oldestWaitingTask, findWaitingTask } from './pending-tasks.js';
import type { FailingTask, WaitingTask } from './pending-tasks.js';
import { readWorkflowOrigin } from './origin.js';
import type { RunRef } from './origin.js';
import { readRunBuild } from './run-build.js';
import type { RunBuild } from './run-build.js';

/** The Temporal memo of a run. It identifies the run's owner without reading the history. */
export interface RunMemo {
  namespace: string;
  name: string;
  uid: string;
  snapshot: SnapshotRef;
  /** Version of the bridge that started the run. Absent for runs started before 0.1.0. */
  release?: string;
  /** ID of the key that sealed the run. Absent for runs started by a release without seals. */
  sealKey?: string;
  /** The bridge's seal over the other fields. */
  seal?: string;
}

/** A run as Temporal describes it. */
export interface RunDescription {
  workflowId: string;
  /** The latest run of the workflow ID. After a reset, it differs from the run that was started. */
  runId: string;
  /** The first run of the chain. A reset does not change it. */
  firstRunId: string;
  parent?: RunRef;
  state: 'Running' | 'Completed' | 'Failed' | 'Cancelled' | 'Terminated' | 'TimedOut';
  startTime: Date;
  closeTime?: Date;
  memo?: RunMemo;
  /** The task that has waited longest for a worker, in the run or in one of the inspected stages. */
  waiting?: WaitingTask;
  /** A workflow task that keeps failing, in the run or in one of the inspected stages. */
  failing?: FailingTask;
  /** Describes an activity that keeps failing, in the run or in one of the inspected stages. */
  failingActivity?: string;
  /** The worker build that executes the run. */
  build?: RunBuild;
}

/** Enough to notice a missing worker. */
const MAX_INSPECTED_STAGES = 5;

/**
 * Describes a run. Returns undefined if it is not found.
 *
 * @param options.withStages also checks running stages for waiting or failing tasks, with one call each for up to five
 *   stages
 * @param options.runId defaults to the latest run of the workflow ID
 */
export function describeRun(
  client: Client,
  call: TemporalCall,
  workflowId: string,
  options?: { withStages?: boolean; runId?: string },
): Promise<RunDescription | undefined> {
  const describe = (id: string, runId?: string): Promise<WorkflowExecutionDescription> =>
    call(() => client.workflow.getHandle(id, runId).describe());
  return ignoreWorkflowNotFound(async () => {
    const found = await describe(workflowId, options?.runId);
    if (isNewerQueue(found.taskQueue)) throw new NewerReleaseError(workflowId);
    const running = options?.withStages === true ? (found.raw.pendingChildren ?? []) : [];
    const stages = running.slice(0, MAX_INSPECTED_STAGES).map(({ workflowId: id }) => id ?? '');
    // A child that is being started is listed before its workflow exists. That does not mean that the run is missing.
    const known = await Promise.all(stages.map((id) => ignoreWorkflowNotFound(() => describe(id))));
    const seen = [found, ...known.filter((stage) => stage !== undefined)];
    const waits = seen.map(({ raw }) => findWaitingTask(raw)).filter((task) => task !== undefined);
    const failures = await Promise.all(
      seen.map(({ workflowId: id, raw }) => call(() => findFailingTask(client, id, raw))),
    );
    const activities = await Promise.all(seen.map(({ raw }) => findFailingActivity(client, raw)));
    return toDescription(found, {
      waiting: oldestWaitingTask(waits),
      failing: failures.find(Boolean),
      failingActivity: activities.find(Boolean),
    });
  });
}

function toDescription(
  found: WorkflowExecutionDescription,
  tasks: {
    waiting: WaitingTask | undefined;
    failing: FailingTask | undefined;
    failingActivity: string | undefined;
  },
): RunDescription {
  const memo = toRunMemo(found.memo);
  const build = readRunBuild(found.raw);
  return {
    workflowId: found.workflowId,
    runId: found.runId,
    ...readWorkflowOrigin(found.raw, found.runId),
    state: toState(found.status.name),
    startTime: found.startTime,
    ...(found.closeTime !== undefined && { closeTime: found.closeTime }),
    ...(memo !== undefined && { memo }),
    // A failing task is rescheduled repeatedly, which does not mean that workers are missing.
    ...(tasks.waiting !== undefined && tasks.failing === undefined && { waiting: tasks.waiting }),
    ...(tasks.failing !== undefined && { failing: tasks.failing }),
    ...(tasks.failingActivity !== undefined && { failingActivity: tasks.failingActivity }),
    ...(build !== undefined && { build }),
  };
}

function toState(name: WorkflowExecutionDescription['status']['name']): RunDescription['state'] {
  switch (name) {
    case 'COMPLETED':
      return 'Completed';
    case 'FAILED':
      return 'Failed';
    case 'CANCELLED':
      return 'Cancelled';
    case 'TERMINATED':
      return 'Terminated';
    case 'TIMED_OUT':
      return 'TimedOut';
    default:
      return 'Running';
  }
}

/** Returns undefined if the workflow has no Drover memo. */
export const toRunMemo = (memo: Record<string, unknown> | undefined): RunMemo | undefined =>
  typeof memo?.uid === 'string' ? (memo as unknown as RunMemo) : undefined;
