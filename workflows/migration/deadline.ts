/**
 * Retries steps until a deadline. Passing the deadline does not itself cause a timeout: only an attempt that started
 * after the deadline decides. So an outage of Drover, however long, is always followed by one more full attempt (M4.6).
 */
import type { Failure } from '../../api/migration/stages.js';
import type { Selection, Tally } from './contract-steps.js';
import {
  CANCELLED,
  failing,
  without,
  type Answer,
  type BatchResult,
  type Call,
  type Ports,
} from './ports.js';

/** Runs steps under one deadline. */
export interface Deadline {
  hasPassed(): boolean;
  /** Calls a step until it returns. */
  ask<T>(call: Call<T>): Promise<Answer<T>>;
  /**
   * Calls a step for the unfinished clusters until none remain.
   *
   * @param onAnswer may return unfinished clusters that need no further calls. They count as neither done nor failed.
   */
  each<T extends Tally>(
    clusters: readonly string[],
    step: (selection: Selection) => Call<T>,
    onAnswer?: (answer: T) => Promise<string[] | void> | void,
  ): Promise<BatchResult>;
}

/** A waiting step returns at about this interval, so that the workflow can check the other hub. */
const MIN_ROUND_MS = 5000;
/** Longer stages use longer rounds, which bounds the size of the history. */
const MAX_ROUNDS = 100;
/** Steps for more clusters also use longer rounds, because each round records their names. */
const NAMES_A_ROUND = 100;

/** @param options.cancellable whether canceling the migration stops these steps */
export function startDeadline(
  ports: Pick<Ports, 'now' | 'times' | 'isCancelled'>,
  ms: number,
  { cancellable = false } = {},
): Deadline {
  const end = ports.now() + ms;
  const { lastAttemptMs } = ports.times;
  const roundMs = Math.max(MIN_ROUND_MS, ms / MAX_ROUNDS);
  const left = (): number => Math.max(0, Math.ceil(end - ports.now()));
  const attempt = <T>(call: Call<T>, withinMs: number): Promise<Answer<T>> =>
    cancellable && ports.isCancelled()
      ? Promise.resolve({ ok: false, failure: CANCELLED })
      : call({ withinMs, cancellable });

  return {
    hasPassed: () => left() === 0,
    async ask(call) {
      for (;;) {
        const isLast = left() === 0;
        const answer = await attempt(call, isLast ? lastAttemptMs : Math.max(left(), MIN_ROUND_MS));
        if (answer.ok || isLast || answer.failure.reason !== 'Timeout') return answer;
      }
    },
    async each(clusters, step, onAnswer) {
      const result: BatchResult = { done: [], failures: {} };
      let open = [...clusters];
      while (open.length > 0) {
        const isLast = left() === 0;
        const waitMs = isLast
          ? lastAttemptMs
          : Math.min(left(), roundMs * Math.ceil(open.length / NAMES_A_ROUND));
        const answer = await attempt(
          step({ clusters: open, waitMs }),
          Math.max(left(), waitMs) + lastAttemptMs,
        );
        if (!answer.ok) {
          if (!isLast && answer.failure.reason === 'Timeout') continue;
          Object.assign(result.failures, failing(open, answer.failure));
          break;
        }
        const { done, failed, open: waiting } = answer.value;
        result.done.push(...done);
        Object.assign(result.failures, errorsOf(answer.value));
        open = without(open, done, Object.keys(failed), (await onAnswer?.(answer.value)) ?? []);
        if (!isLast) continue;
        for (const name of open) result.failures[name] = timedOut(waiting[name]);
        break;
      }
      return result;
    },
  };
}

/** The failure of a cluster that was still waiting when the final attempt ended. */
export const timedOut = (message = 'it did not finish in time'): Failure => ({
  reason: 'Timeout',
  message,
});

export const errorsOf = ({ failed }: Tally): Record<string, Failure> =>
  Object.fromEntries(Object.entries(failed).map(([name, message]) => [name, { reason: 'Error', message }]));
