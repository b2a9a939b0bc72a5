import {
  ActivityFailure,
  CancellationScope,
  condition,
  isCancellation,
  TimeoutFailure,
} from '@temporalio/workflow';
import { hostActivities, recordActivities } from './activities.js';
import type { TfOperationInput, Waiting } from './contract.js';
import type { OperationEndNews, OperationNews, WatchTask } from './contract-activities.js';
import type { Teller } from './operation-teller.js';

/** The result of watching an operation. */
export type Watched =
  | { kind: 'ended'; end: OperationEndNews }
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
export async function watchOperation(
  input: TfOperationInput,
  from: { hostId: string; revision: number },
  teller: Teller,
): Promise<Watched> {
  const { times } = input;
  const scope = new CancellationScope();
  const begunAt = Date.now();
  let { revision } = from;
  let latest: OperationNews | undefined;
  let answeredAt = begunAt;
  let watches = 0;
  let found: Watched | undefined;
  const graceMs = Math.min(times.hostSilent, times.hostQueue);
  const waits = createWaits(Math.min(MAX_WAIT_MS, times.hostSilent / 2));
  const task = (waitMs: number): WatchTask => {
    const { run, operation, place } = input;
    return { run, operation, place, revision, waitMs };
  };

  function take(news: OperationNews): void {
    watches += 1;
    waits.answered(news.revision > revision);
    if (news.revision >= revision || news.end !== undefined) {
      latest = news;
      ({ revision } = news);
      teller.news(news);
    }
    const silent = silenceOf(news, { begunAt, from: from.hostId, limitMs: times.hostSilent });
    teller.waits(silent);
    if (news.end !== undefined) found ??= { kind: 'ended', end: news.end };
    else if (silent !== undefined && news.state === 'prepared') found ??= { kind: 'elsewhere', revision };
    else if (watches >= MAX_WATCHES) found ??= { kind: 'long', revision };
  }

  async function watchHost(): Promise<void> {
    while (found === undefined) {
      const waitMs = waits.next();
      const { tfWatchOperation } = hostActivities(input, {
        hostId: from.hostId,
        waitMs,
        queueMs: times.hostQueue,
      });
      try {
        const news = await tfWatchOperation(task(waitMs));
        answeredAt = Date.now();
        take(news);
      } catch (error) {
        if (!isQueueSilent(error)) throw error;
      }
    }
  }

  async function watchRecord(): Promise<void> {
    while (found === undefined) {
      const looks = teller.looks();
      await condition(() => found !== undefined || teller.looks() > looks, graceMs, {
        summary: 'waiting for the host',
      });
      const isAsked = teller.looks() > looks;
      while (found === undefined && (isAsked || Date.now() - answeredAt >= graceMs)) {
        const waitMs = isAsked ? 0 : waits.next();
        take(await recordActivities(input, waitMs).tfWatchRecord(task(waitMs)));
        if (isAsked) break;
      }
    }
  }

  try {
    await scope.run(() => Promise.race([watchHost(), watchRecord()]));
  } catch (error) {
    if (found === undefined || !isCancellation(error)) throw error;
  }
  scope.cancel();
  return found ?? { kind: 'elsewhere', revision: latest?.revision ?? revision };
}

/** The wait time of the next watch. It doubles whenever a watch returns no change. */
function createWaits(maxMs: number): { next: () => number; answered: (isNew: boolean) => void } {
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
function silenceOf(
  { operation, host, heartbeatAt, end }: OperationNews,
  { begunAt, from, limitMs }: { begunAt: number; from: string; limitMs: number },
): Waiting | undefined {
  const last = heartbeatAt === undefined ? begunAt : Date.parse(heartbeatAt);
  if (end !== undefined || Date.now() - last < limitMs) return undefined;
  return {
    reason: 'HostSilent',
    message: `host "${host ?? from}" has sent no heartbeat for ${operation} since ${new Date(last).toISOString()}. The engine may still be running, and the run resumes when the host is back. If the host is permanently gone, release the run`,
  };
}

/** Whether no worker picked up the task from the host's queue. */
const isQueueSilent = (error: unknown): boolean =>
  error instanceof ActivityFailure &&
  error.cause instanceof TimeoutFailure &&
  error.cause.timeoutType === 'SCHEDULE_TO_START';
