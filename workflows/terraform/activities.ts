/** Activity proxies for Terraform runs, grouped by task queue and timeout (T17.1). */
import { ActivityCancellationType, proxyActivities } from '@temporalio/workflow';
import { taskQueues } from '../core/contract.js';
import { truncateSummary } from '../core/text.js';
import { iacQueues } from './contract.js';
import type { ExecutionPlace } from './contract.js';
import type { TfExecutingActivities, TfHostActivities, TfMainActivities } from './contract/activities.js';
import type { TfInventoryActivities } from './contract/inventory.js';

/** Any workflow input, since all of them name their cluster. */
interface ClusterInput {
  cluster: string;
}

/** All activities heartbeat once per second, so another worker takes over soon after one dies. */
const HEARTBEAT_TIMEOUT = '8s';
const RETRY = { initialInterval: '200ms', backoffCoefficient: 2, maximumInterval: '10s' } as const;

/** Short server calls. They are retried for as long as the server is unavailable. */
export function serverActivities(
  { cluster }: ClusterInput,
  summary: string,
): Pick<TfMainActivities, 'tfGrant' | 'tfRelease' | 'tfRevoke' | 'tfCancelTasks'> {
  return proxyActivities<TfMainActivities>({
    taskQueue: taskQueues(cluster).worker,
    startToCloseTimeout: '1m',
    heartbeatTimeout: HEARTBEAT_TIMEOUT,
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    retry: RETRY,
    summary: truncateSummary(summary),
  });
}

/**
 * The attempts allowed for failures of the fetch activity itself. The activity counts retries of an unreachable source
 * separately (T5.2).
 */
const FETCH_ATTEMPTS = 5;

/** The fetch activity. Cancellation does not wait for it, because an abandoned fetch leaves nothing behind. */
export function fetchActivities({ cluster }: ClusterInput): Pick<TfMainActivities, 'tfFetch'> {
  return proxyActivities<TfMainActivities>({
    taskQueue: taskQueues(cluster).worker,
    startToCloseTimeout: '1h',
    heartbeatTimeout: HEARTBEAT_TIMEOUT,
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: { ...RETRY, maximumAttempts: FETCH_ATTEMPTS },
    summary: 'fetch configuration and variables',
  });
}

/** Calls to external services. The activity itself counts its attempts and decides when to give up. */
export function outboundCallActivities(
  { cluster }: ClusterInput,
  summary: string,
): Pick<TfMainActivities, 'tfSendTask' | 'tfDeliver'> & TfInventoryActivities {
  return proxyActivities<TfMainActivities & TfInventoryActivities>({
    taskQueue: taskQueues(cluster).worker,
    startToCloseTimeout: '3m',
    heartbeatTimeout: HEARTBEAT_TIMEOUT,
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: { initialInterval: '1s', backoffCoefficient: 2, maximumInterval: '30s' },
    summary: truncateSummary(summary),
  });
}

/**
 * The activity that starts an operation. Cancellation waits for a running attempt, so that the workflow knows whether
 * the operation started.
 */
export function startActivities(
  { cluster, place }: ClusterInput & { place: ExecutionPlace },
  summary: string,
): TfExecutingActivities {
  return proxyActivities<TfExecutingActivities>({
    taskQueue: startQueue(cluster, place),
    startToCloseTimeout: '1m',
    heartbeatTimeout: HEARTBEAT_TIMEOUT,
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    retry: RETRY,
    summary: truncateSummary(summary),
  });
}

/** Returns the task queue on which operations are started. */
export function startQueue(cluster: string, place: ExecutionPlace): string {
  const queues = iacQueues(cluster);
  switch (place.mode) {
    case 'local':
      return queues.local;
    case 'agent':
      return queues.pool(place.pool);
    case 'k8s':
      return taskQueues(cluster).worker;
  }
}

/** How long a watch activity may run beyond its wait time. */
const WATCH_GRACE_MS = 30_000;

/**
 * The watch activity on the operation's host, which also recovers the data of a crashed runner.
 *
 * @param queueMs how long the host's task queue may go unpolled before the watch fails
 */
export function hostActivities(
  { cluster, place }: ClusterInput & { place: ExecutionPlace },
  { hostId, waitMs, queueMs }: { hostId: string; waitMs: number; queueMs: number },
): TfHostActivities {
  return proxyActivities<TfHostActivities>({
    taskQueue: place.mode === 'k8s' ? taskQueues(cluster).worker : iacQueues(cluster).host(hostId),
    scheduleToStartTimeout: queueMs,
    startToCloseTimeout: waitMs + WATCH_GRACE_MS,
    heartbeatTimeout: HEARTBEAT_TIMEOUT,
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: RETRY,
    summary: 'watch on its host',
  });
}

const watchingActivities = ({ cluster }: ClusterInput, waitMs: number, summary: string): TfMainActivities =>
  proxyActivities<TfMainActivities>({
    taskQueue: taskQueues(cluster).worker,
    startToCloseTimeout: waitMs + WATCH_GRACE_MS,
    heartbeatTimeout: HEARTBEAT_TIMEOUT,
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: RETRY,
    summary,
  });

/** The fallback watch, which reads the server's record when the host does not respond. */
export const recordActivities = (
  input: ClusterInput,
  waitMs: number,
): Pick<TfMainActivities, 'tfWatchRecord'> => watchingActivities(input, waitMs, 'watch its record');

/** The activity that reads, or waits for, task results. */
export const taskActivities = (
  input: ClusterInput,
  waitMs: number,
): Pick<TfMainActivities, 'tfTaskResults'> => watchingActivities(input, waitMs, 'results of tasks');
