/** Activities of Terraform runs, by where they are carried out and how long they may take (T17.1). */
import { ActivityCancellationType, proxyActivities } from '@temporalio/workflow';
import { taskQueues } from '../core/contract.js';
import { cutSummary } from '../core/text.js';
import { iacQueues } from './contract.js';
import type { ExecutionPlace } from './contract.js';
import type { TfExecutingActivities, TfHostActivities, TfMainActivities } from './contract-activities.js';

/** A cluster, as every input names it. */
interface OfCluster {
  cluster: string;
}

/** All of them give a sign of life each second: another worker goes on where one has died. */
const SIGN_OF_LIFE = '8s';
const RETRY = { initialInterval: '200ms', backoffCoefficient: 2, maximumInterval: '10s' } as const;

/** What the server answers in a moment. While it is away, it is asked again. */
export function serverActivities(
  { cluster }: OfCluster,
  summary: string,
): Pick<TfMainActivities, 'tfGrant' | 'tfRelease' | 'tfRevoke' | 'tfCancelTasks'> {
  return proxyActivities<TfMainActivities>({
    taskQueue: taskQueues(cluster).worker,
    startToCloseTimeout: '1m',
    heartbeatTimeout: SIGN_OF_LIFE,
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    retry: RETRY,
    summary: cutSummary(summary),
  });
}

/** Attempts at fetching that may be lost; those that found a place silent are counted by the activity (T5.2). */
const FETCH_ATTEMPTS = 5;

/** Fetching: nothing is left behind by one that is let go. */
export function fetchActivities({ cluster }: OfCluster): Pick<TfMainActivities, 'tfFetch'> {
  return proxyActivities<TfMainActivities>({
    taskQueue: taskQueues(cluster).worker,
    startToCloseTimeout: '10m',
    heartbeatTimeout: SIGN_OF_LIFE,
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: { ...RETRY, maximumAttempts: FETCH_ATTEMPTS },
    summary: 'fetch configuration and variables',
  });
}

/** Calls that go to others: the activity knows how often it tries, and when to give up. */
export function outwardActivities(
  { cluster }: OfCluster,
  summary: string,
): Pick<TfMainActivities, 'tfSendTask' | 'tfDeliver'> {
  return proxyActivities<TfMainActivities>({
    taskQueue: taskQueues(cluster).worker,
    startToCloseTimeout: '3m',
    heartbeatTimeout: SIGN_OF_LIFE,
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: { initialInterval: '1s', backoffCoefficient: 2, maximumInterval: '30s' },
    summary: cutSummary(summary),
  });
}

/** The start of an operation. A cancel waits for an attempt under way, so that it is known what was begun. */
export function startActivities(
  { cluster, place }: OfCluster & { place: ExecutionPlace },
  summary: string,
): TfExecutingActivities {
  return proxyActivities<TfExecutingActivities>({
    taskQueue: startQueue(cluster, place),
    startToCloseTimeout: '1m',
    heartbeatTimeout: SIGN_OF_LIFE,
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    retry: RETRY,
    summary: cutSummary(summary),
  });
}

/** Queue on which operations are started. */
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

/** How long a watch may take beyond its wait. */
const WATCH_GRACE_MS = 30_000;

/**
 * Watching on the host itself, which also brings home what a dead runner has left.
 *
 * @param queueMs how long its queue may be silent before the watch fails
 */
export function hostActivities(
  { cluster, place }: OfCluster & { place: ExecutionPlace },
  { hostId, waitMs, queueMs }: { hostId: string; waitMs: number; queueMs: number },
): TfHostActivities {
  return proxyActivities<TfHostActivities>({
    taskQueue: place.mode === 'k8s' ? taskQueues(cluster).worker : iacQueues(cluster).host(hostId),
    scheduleToStartTimeout: queueMs,
    startToCloseTimeout: waitMs + WATCH_GRACE_MS,
    heartbeatTimeout: SIGN_OF_LIFE,
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: RETRY,
    summary: 'watch on its host',
  });
}

/** Watching what the server says, where the host does not answer. */
export function recordActivities(
  { cluster }: OfCluster,
  waitMs: number,
): Pick<TfMainActivities, 'tfWatchRecord'> {
  return proxyActivities<TfMainActivities>({
    taskQueue: taskQueues(cluster).worker,
    startToCloseTimeout: waitMs + WATCH_GRACE_MS,
    heartbeatTimeout: SIGN_OF_LIFE,
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: RETRY,
    summary: 'watch its record',
  });
}

/** Results of tasks, which may be waited for. */
export function taskActivities(
  { cluster }: OfCluster,
  waitMs: number,
): Pick<TfMainActivities, 'tfTaskResults'> {
  return proxyActivities<TfMainActivities>({
    taskQueue: taskQueues(cluster).worker,
    startToCloseTimeout: waitMs + WATCH_GRACE_MS,
    heartbeatTimeout: SIGN_OF_LIFE,
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    retry: RETRY,
    summary: 'results of tasks',
  });
}
