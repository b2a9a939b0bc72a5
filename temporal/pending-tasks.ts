/** Finds tasks that no worker picks up, and tasks that keep failing, in the description of a workflow. */
import type { Client, WorkflowExecutionDescription } from '@temporalio/client';
import { decodeOptionalFailureToOptionalError } from '@temporalio/common/internal/internal-non-workflow';
import { cutText } from '../api/core/text.js';
import { WAIT_ACTIVITIES } from '../api/plan/actions/activities.js';
import { isWaitsQueue, siteOfQueue } from '../workflows/core/contract.js';

/** A task that is due but that no worker has picked up. */
export interface WaitingTask {
  /** When the task was first scheduled. The server reschedules a task that it handed to a worker that had just died. */
  since: Date;
  /** `wait` is an activity that uses one of the slots reserved for waits. */
  what: 'workflow' | 'wait' | 'activity';
  /** The site whose workers the task is waiting for. */
  site?: string;
  /** The activity's task queue, if the server reports it. */
  queue?: string | undefined;
}

/** A workflow task that fails on every attempt. */
export interface FailingTask {
  workflowId: string;
  since: Date;
  /** The error reported by the worker. */
  message: string;
}

type Raw = WorkflowExecutionDescription['raw'];

const WAITS = new Set<string>(WAIT_ACTIVITIES);

/** PENDING_ACTIVITY_STATE_SCHEDULED */
const ACTIVITY_SCHEDULED = 1;
/** EVENT_TYPE_WORKFLOW_TASK_FAILED and EVENT_TYPE_WORKFLOW_TASK_TIMED_OUT */
const TASK_FAILED = 9;
const TASK_TIMED_OUT = 8;
/** A single failure can be transient, for example when a result arrives while the task is being processed. */
const FAILING_ATTEMPTS = 3;
/**
 * Workers report only the first failure and let later attempts time out. A second attempt that has been running for
 * this long therefore counts as failed.
 */
const SECOND_ATTEMPT_MS = 3_000;
/**
 * UNHANDLED_COMMAND, RESET_STICKY_TASK_QUEUE, FORCE_CLOSE_COMMAND and RESET_WORKFLOW do not indicate a code problem.
 */
const HARMLESS_CAUSES = new Set([1, 13, 17, 20]);
const MAX_EVENTS_READ = 20;

/** Finds the oldest due task that no worker has picked up, among the workflow's own workflow and activity tasks. */
export function findWaitingTask(raw: Raw): WaitingTask | undefined {
  const task = raw.pendingWorkflowTask ?? undefined;
  const isWaiting = task !== undefined && (task.startedTime ?? undefined) === undefined;
  const found: WaitingTask[] = [
    ...(isWaiting ? waiting('workflow', task.originalScheduledTime ?? task.scheduledTime) : []),
    ...(raw.pendingActivities ?? [])
      .filter(({ state }) => Number(state) === ACTIVITY_SCHEDULED)
      .flatMap(({ activityType, scheduledTime, activityOptions }) => {
        const queue = activityOptions?.taskQueue?.name ?? undefined;
        const site = siteOfQueue(queue ?? '');
        // An HTTP action is a wait only if it polls, which its queue shows. Older servers do not report the queue.
        const what = WAITS.has(activityType?.name ?? '') || isWaitsQueue(queue ?? '') ? 'wait' : 'activity';
        return waiting(what, scheduledTime).map((each) => ({
          ...each,
          queue,
          ...(site !== undefined && { site }),
        }));
      }),
  ];
  return oldestWaitingTask(found);
}

export const oldestWaitingTask = (tasks: readonly WaitingTask[]): WaitingTask | undefined =>
  tasks.length === 0 ? undefined : tasks.reduce((a, b) => (b.since < a.since ? b : a));

/** An activity in retry backoff is scheduled in the future, so it is not waiting for a worker. */
function waiting(what: WaitingTask['what'], time: { seconds?: unknown } | null | undefined): WaitingTask[] {
  const ms = Number(time?.seconds ?? Number.NaN) * 1000;
  return Number.isNaN(ms) || ms > Date.now() ? [] : [{ since: new Date(ms), what }];
}

/**
 * Returns the error of a workflow task that keeps failing, because of nondeterminism or a bug. Makes one extra call if
 * the description shows a task with several attempts.
 */
export async function findFailingTask(
  client: Client,
  workflowId: string,
  raw: Raw,
): Promise<FailingTask | undefined> {
  const task = raw.pendingWorkflowTask ?? undefined;
  if (task === undefined) return undefined;
  const attempt = Number(task.attempt);
  const started = Number(task.startedTime?.seconds ?? Number.NaN) * 1000;
  const hasFailed =
    attempt >= FAILING_ATTEMPTS || (attempt === 2 && Date.now() - started >= SECOND_ATTEMPT_MS);
  if (!hasFailed) return undefined;
  const { history } = await client.workflowService.getWorkflowExecutionHistoryReverse({
    namespace: client.options.namespace,
    execution: { workflowId },
    maximumPageSize: MAX_EVENTS_READ,
  });
  const last = (history?.events ?? []).find(({ eventType }) =>
    [TASK_FAILED, TASK_TIMED_OUT].includes(Number(eventType)),
  );
  const failed = last?.workflowTaskFailedEventAttributes ?? undefined;
  // A timeout, for example after a worker crash, does not indicate a code problem.
  if (failed === undefined || HARMLESS_CAUSES.has(Number(failed.cause))) return undefined;
  const error = await decodeOptionalFailureToOptionalError(
    client.options.loadedDataConverter,
    failed.failure,
  );
  const seconds = Number(task.originalScheduledTime?.seconds ?? task.scheduledTime?.seconds ?? 0);
  return { workflowId, since: new Date(seconds * 1000), message: error?.message ?? 'no reason given' };
}

const FAILING_ACTIVITY_ATTEMPTS = 5;
/** No retry interval is longer. An attempt that has lasted this long since the last failure is working again. */
const RECENT_FAILURE_MS = 60_000;
const MAX_ACTIVITY_MESSAGE = 500;

/**
 * Describes an activity that keeps failing and has no limit on its attempts. An activity with a limit reports its error
 * when it ends, and a timeout only shows that a worker died.
 */
export async function findFailingActivity(client: Client, raw: Raw): Promise<string | undefined> {
  const activity = (raw.pendingActivities ?? []).find(
    ({ attempt, maximumAttempts, lastFailure, lastAttemptCompleteTime }) =>
      Number(attempt) >= FAILING_ACTIVITY_ATTEMPTS &&
      !maximumAttempts &&
      Boolean(lastFailure?.applicationFailureInfo) &&
      Date.now() - Number(lastAttemptCompleteTime?.seconds) * 1000 < RECENT_FAILURE_MS,
  );
  if (activity === undefined) return undefined;
  const error = await decodeOptionalFailureToOptionalError(
    client.options.loadedDataConverter,
    activity.lastFailure,
  );
  const cause = cutText(error?.message ?? 'no reason given', MAX_ACTIVITY_MESSAGE, '…');
  return `activity "${activity.activityType?.name ?? ''}" keeps failing and is retried: ${cause}`;
}

/** Temporal itself delays a run by one second when the previous run continued as new immediately. */
const MAX_DELAY_MS = 60_000;
const MAX_MESSAGE = 300;

/** Explains why an open workflow is stalled although workers are available. */
export async function findStallCause(
  client: Client,
  { workflowId, raw, startTime, executionTime = startTime }: WorkflowExecutionDescription,
): Promise<string | undefined> {
  if (executionTime.getTime() - Math.max(startTime.getTime(), Date.now()) > MAX_DELAY_MS)
    return `the start of its workflow was delayed until ${executionTime.toISOString()}`;
  const failing = await findFailingTask(client, workflowId, raw);
  return failing && `its workflow task keeps failing: ${cutText(failing.message, MAX_MESSAGE, '…')}`;
}
