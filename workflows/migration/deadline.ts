/**
 * Retries steps until a deadline. Passing the deadline does not itself cause a timeout: only an attempt that started
 * after the deadline decides. So an outage of Drover, however long, is always followed by one more full attempt (M4.6).
 */
import type { MigrationFailure } from '../../api/migration/stages.js';
import type { ClusterSelection, ClusterTally } from './contract-steps.js';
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

/** @param options.cancellable whether cancelling the migration stops these steps */
export function startStageDeadline(
  ports: Pick<MigrationPorts, 'now' | 'times' | 'isCancelled'>,
  ms: number,
  { cancellable = false } = {},
): StageDeadline {
  const end = ports.now() + ms;
  const { lastAttemptMs } = ports.times;
  const roundMs = Math.max(MIN_ROUND_MS, ms / MAX_ROUNDS);
  const remainingMs = (): number => Math.max(0, Math.ceil(end - ports.now()));
  const attempt = <T>(call: StepCall<T>, withinMs: number): Promise<StepCallResult<T>> =>
    cancellable && ports.isCancelled()
      ? Promise.resolve({ ok: false, failure: MIGRATION_CANCELLED })
      : call({ withinMs, cancellable });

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
        const waitMs = isLast
          ? lastAttemptMs
          : Math.min(remainingMs(), roundMs * Math.ceil(open.length / CLUSTERS_PER_ROUND));
        const answer = await attempt(
          step({ clusters: open, waitMs }),
          Math.max(remainingMs(), waitMs) + lastAttemptMs,
        );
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
