import {
  ActivityFailure,
  CancellationScope,
  condition,
  isCancellation,
  TimeoutFailure,
} from '@temporalio/workflow';
import { isPatched } from '../../core/patches.js';
import { hostActivities, recordActivities } from '../activities.js';
import type { TfOperationInput, WaitingReason } from '../contract.js';
import type { OperationEndUpdate, OperationUpdate, WatchTask } from '../contract/activities.js';
import type { OperationReporter } from './reporter.js';

/** The result of watching an operation. */
export type OperationWatchResult =
  | { kind: 'ended'; end: OperationEndUpdate }
  /** The history is long, so the workflow must continue as new. */
  | { kind: 'long'; revision: number }
  /** The operation has not started and its host is unresponsive, so any host may take it. */
  | { kind: 'elsewhere'; revision: number };

/** The workflow continues as new after this many watch results. */
const MAX_WATCHES = 200;
const FIRST_WAIT_MS = 2000;
const MAX_WAIT_MS = 60_000;

/**
 * Watches an operation on its host. While the host is unresponsive, it also watches the server's record, so that the
 * end is seen from either source (T16.1).
 */
export async function watchOperationOnHost(
  input: TfOperationInput,
  from: { hostId: string; revision: number },
  reporter: OperationReporter,
): Promise<OperationWatchResult> {
  const { times } = input;
  const scope = new CancellationScope();
  const startedAt = Date.now();
  let { revision } = from;
  let latest: OperationUpdate | undefined;
  let answeredAt = startedAt;
  let podProblem: string | undefined;
  let watches = 0;
  let result: OperationWatchResult | undefined;
  const graceMs = Math.min(times.hostSilent, times.hostQueue);
  const backoff = createBackoff(Math.min(MAX_WAIT_MS, times.hostSilent / 2));
  const task = (waitMs: number): WatchTask => {
    const { run, operation, place } = input;
    return { run, operation, place, revision, waitMs };
  };

  function handleUpdate(update: OperationUpdate): void {
    watches += 1;
    backoff.answered(update.revision > revision);
    if (update.revision >= revision || update.end !== undefined) {
      latest = update;
      ({ revision } = update);
      reporter.update(update);
    }
    const unstarted = describeUnstartedPod(update, podProblem, Date.now() - startedAt >= times.hostSilent);
    const silent = unstarted
      ? undefined
      : detectSilentHost(update, {
          begunAt: startedAt,
          from: from.hostId,
          limitMs: times.hostSilent,
        });
    reporter.setWaiting(unstarted ?? silent ?? latest?.waiting);
    if (update.end !== undefined) result ??= { kind: 'ended', end: update.end };
    else if (silent !== undefined && update.state === 'prepared') result ??= { kind: 'elsewhere', revision };
    else if (watches >= MAX_WATCHES) result ??= { kind: 'long', revision };
  }

  async function watchHost(): Promise<void> {
    while (result === undefined) {
      const waitMs = backoff.next();
      const { tfWatchOperation } = hostActivities(input, {
        hostId: from.hostId,
        waitMs,
        queueMs: times.hostQueue,
      });
      try {
        const update = await tfWatchOperation(task(waitMs));
        answeredAt = Date.now();
        ({ podProblem } = update);
        handleUpdate(update);
      } catch (error) {
        if (!isQueueSilent(error)) throw error;
      }
    }
  }

  async function watchRecord(): Promise<void> {
    while (result === undefined) {
      const refreshCount = reporter.refreshCount();
      await condition(() => result !== undefined || reporter.refreshCount() > refreshCount, graceMs, {
        summary: 'waiting for the host',
      });
      const isRefreshRequested = reporter.refreshCount() > refreshCount;
      while (result === undefined && (isRefreshRequested || Date.now() - answeredAt >= graceMs)) {
        const waitMs = isRefreshRequested ? 0 : backoff.next();
        handleUpdate(await recordActivities(input, waitMs).tfWatchRecord(task(waitMs)));
        if (isRefreshRequested) break;
      }
    }
  }

  try {
    await scope.run(() => Promise.race([watchHost(), watchRecord()]));
  } catch (error) {
    if (result === undefined || !isCancellation(error)) throw error;
  }
  scope.cancel();
  return result ?? { kind: 'elsewhere', revision: latest?.revision ?? revision };
}

/** The wait time of the next watch. It doubles whenever a watch returns no change. */
function createBackoff(maxMs: number): { next: () => number; answered: (isNew: boolean) => void } {
  let ms = Math.min(FIRST_WAIT_MS, maxMs);
  return {
    next: () => ms,
    answered: (isNew) => {
      ms = isNew ? Math.min(FIRST_WAIT_MS, maxMs) : Math.min(ms * 2, maxMs);
    },
  };
}

/**
 * Returns the `HostSilent` reason if the runner's heartbeats have stopped. Silence does not prove that the runner is
 * dead (T7.5).
 */
function detectSilentHost(
  { operation, host, heartbeatAt, end }: OperationUpdate,
  { begunAt: startedAt, from, limitMs }: { begunAt: number; from: string; limitMs: number },
): WaitingReason | undefined {
  const last = heartbeatAt === undefined ? startedAt : Date.parse(heartbeatAt);
  if (end !== undefined || Date.now() - last < limitMs) return undefined;
  return {
    reason: 'HostSilent',
    message: `host "${host ?? from}" has sent no heartbeat for ${operation} since ${new Date(last).toISOString()}. The engine may still be running, and the run resumes when the host is back. If the host is permanently gone, release the run`,
  };
}

/** A pod often waits briefly, for example for a new node, so only an overdue one needs a user's attention. */
function describeUnstartedPod(
  { state }: OperationUpdate,
  message: string | undefined,
  isOverdue: boolean,
): WaitingReason | undefined {
  if (state !== 'prepared' || message === undefined || !isPatched('reports-pod-problems')) return undefined;
  return { reason: isOverdue ? 'PodNotStarted' : 'PodPending', message };
}

/** Whether no worker picked up the task from the host's queue. */
const isQueueSilent = (error: unknown): boolean =>
  error instanceof ActivityFailure &&
  error.cause instanceof TimeoutFailure &&
  error.cause.timeoutType === 'SCHEDULE_TO_START';
