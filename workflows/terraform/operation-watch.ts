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

/** What a watch has come to. */
export type Watched =
  | { kind: 'ended'; end: OperationEndNews }
  /** The history is long: it goes on as new. */
  | { kind: 'long'; revision: number }
  /** It has not begun, and its host is silent: any host may have it. */
  | { kind: 'elsewhere'; revision: number };

/** After so many answers the workflow continues as new. */
const MAX_WATCHES = 200;
const FIRST_WAIT_MS = 2000;
const MAX_WAIT_MS = 60_000;

/**
 * Watches an operation on its host. While the host does not answer, what the server says is watched beside it, so that an
 * end is seen wherever it comes from (T16.1).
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
        summary: 'listens for its host',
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

/** How long the next watch waits for something new: longer each time that nothing came. */
function createWaits(maxMs: number): { next: () => number; answered: (isNew: boolean) => void } {
  let ms = Math.min(FIRST_WAIT_MS, maxMs);
  return {
    next: () => ms,
    answered: (isNew) => {
      ms = isNew ? Math.min(FIRST_WAIT_MS, maxMs) : Math.min(ms * 2, maxMs);
    },
  };
}

/** Why an operation is waited for whose runner gives no sign of life. Silence is no proof of death (T7.5). */
function silenceOf(
  { operation, host, heartbeatAt, end }: OperationNews,
  { begunAt, from, limitMs }: { begunAt: number; from: string; limitMs: number },
): Waiting | undefined {
  const last = heartbeatAt === undefined ? begunAt : Date.parse(heartbeatAt);
  if (end !== undefined || Date.now() - last < limitMs) return undefined;
  return {
    reason: 'HostSilent',
    message:
      `host "${host ?? from}" has given no sign of life of ${operation} since ${new Date(last).toISOString()}. ` +
      'Its engine may be at work: it is taken up when the host is back. If the host is gone for good, release the run',
  };
}

/** Nobody has taken a task from the queue of a host. */
const isQueueSilent = (error: unknown): boolean =>
  error instanceof ActivityFailure &&
  error.cause instanceof TimeoutFailure &&
  error.cause.timeoutType === 'SCHEDULE_TO_START';
