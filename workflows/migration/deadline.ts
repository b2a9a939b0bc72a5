/**
 * Retries steps until a deadline. Passing the deadline does not itself cause a timeout: only an attempt that started
 * after the deadline decides. So an outage of Drover, however long, is always followed by one more full attempt (M4.6).
 */
import type { MigrationFailure } from '../../api/migration/stages.js';
import type { ClusterSelection, ClusterTally } from './contract-steps.js';
import type { MigrationTimes } from './contract.js';
import {
  MIGRATION_CANCELLED,
  failAllClusters,
  namesExcept,
  type StepCallResult,
  type ClusterBatchResult,
  type StepCall,
  type MigrationPorts,
} from './ports.js';

/** Runs steps under one deadline. */
export interface StageDeadline {
  hasPassed(): boolean;
  /** Calls a step until it returns. */
  call<T>(call: StepCall<T>): Promise<StepCallResult<T>>;
  /**
   * Calls a step for the unfinished clusters until none remain.
   *
   * @param onAnswer may return unfinished clusters that need no further calls. They count as neither done nor failed.
   */
  forClusters<T extends ClusterTally>(
    clusters: readonly string[],
    step: (selection: ClusterSelection) => StepCall<T>,
    onAnswer?: (answer: T) => Promise<string[] | void> | void,
  ): Promise<ClusterBatchResult>;
}

/** A waiting step returns at about this interval, so that the workflow can check the other hub. */
const MIN_ROUND_MS = 5000;
/** Longer stages use longer rounds, which bounds the size of the history. */
const MAX_ROUNDS = 100;
/** Steps for more clusters also use longer rounds, because each round records their names. */
const CLUSTERS_PER_ROUND = 100;

const MIN_GRACE_MS = 10_000;
/** The part of a last attempt that is kept for the step to be picked up and to answer. */
const ANSWER_MS = 5000;
/** In a prompt stage, a step that has not answered this long after the deadline makes way for the last attempt. */
export const OVERRUN_MS = 2000;

/** The time for a last attempt of Registering: half of the timeout, but at least 10 s and at most the usual (M4.9). */
export const registeringGraceMs = ({ switchMs, lastAttemptMs }: MigrationTimes): number =>
  Math.min(lastAttemptMs, Math.max(MIN_GRACE_MS, switchMs / 2));

/** Whether only an outage of Drover explains that a last attempt starts this late. Agents may still be reconnecting. */
export const followsOutage = (now: number, end: number): boolean => now > end + MIN_GRACE_MS;

/**
 * @param options.cancellable whether cancelling the migration stops these steps
 * @param options.prompt whether `forClusters` ends soon after the deadline even if the hub does not answer (M4.9)
 */
export function startStageDeadline(
  ports: Pick<MigrationPorts, 'now' | 'times' | 'isCancelled'>,
  ms: number,
  { cancellable = false, prompt = false } = {},
): StageDeadline {
  const end = ports.now() + ms;
  const { lastAttemptMs } = ports.times;
  const roundMs = Math.max(MIN_ROUND_MS, ms / MAX_ROUNDS);
  const remainingMs = (): number => Math.max(0, Math.ceil(end - ports.now()));
  const attempt = <T>(call: StepCall<T>, withinMs: number): Promise<StepCallResult<T>> =>
    cancellable && ports.isCancelled()
      ? Promise.resolve({ ok: false, failure: MIGRATION_CANCELLED })
      : call({ withinMs, cancellable });
  /** How long a step may wait for its clusters, and how long the workflow waits for its answer. */
  const planRound = (clusters: number): { waitMs: number; withinMs: number } => {
    const leftMs = remainingMs();
    if (leftMs > 0)
      return {
        waitMs: Math.min(leftMs, roundMs * Math.ceil(clusters / CLUSTERS_PER_ROUND)),
        withinMs: leftMs + (prompt ? OVERRUN_MS : lastAttemptMs),
      };
    if (!prompt || followsOutage(ports.now(), end))
      return { waitMs: lastAttemptMs, withinMs: 2 * lastAttemptMs };
    const graceMs = registeringGraceMs(ports.times);
    return { waitMs: Math.max(graceMs / 2, graceMs - ANSWER_MS), withinMs: graceMs };
  };

  return {
    hasPassed: () => remainingMs() === 0,
    async call(call) {
      for (;;) {
        const isLast = remainingMs() === 0;
        const answer = await attempt(call, isLast ? lastAttemptMs : Math.max(remainingMs(), MIN_ROUND_MS));
        if (answer.ok || isLast || answer.failure.reason !== 'Timeout') return answer;
      }
    },
    async forClusters(clusters, step, onAnswer) {
      const result: ClusterBatchResult = { done: [], failures: {} };
      let open = [...clusters];
      while (open.length > 0) {
        const isLast = remainingMs() === 0;
        const { waitMs, withinMs } = planRound(open.length);
        const answer = await attempt(step({ clusters: open, waitMs }), withinMs);
        if (!answer.ok) {
          if (!isLast && answer.failure.reason === 'Timeout') continue;
          Object.assign(result.failures, failAllClusters(open, answer.failure));
          break;
        }
        const { done, failed, open: waiting } = answer.value;
        result.done.push(...done);
        Object.assign(result.failures, permanentFailuresOf(answer.value));
        open = namesExcept(open, done, Object.keys(failed), (await onAnswer?.(answer.value)) ?? []);
        if (!isLast) continue;
        for (const name of open) result.failures[name] = timeoutFailure(waiting[name]);
        break;
      }
      return result;
    },
  };
}

/** The failure of a cluster that was still waiting when the final attempt ended. */
export const timeoutFailure = (message = 'it did not finish in time'): MigrationFailure => ({
  reason: 'Timeout',
  message,
});

export const permanentFailuresOf = ({ failed }: ClusterTally): Record<string, MigrationFailure> =>
  Object.fromEntries(Object.entries(failed).map(([name, message]) => [name, { reason: 'Error', message }]));
