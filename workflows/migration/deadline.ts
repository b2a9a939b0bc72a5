/**
 * How steps are repeated. Nothing times out because the clock has passed a deadline: only an attempt that began after the
 * deadline decides. So an outage of our own, however long, is followed by a fair try (M4.6).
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

/** Steps under one deadline. */
export interface Deadline {
  hasPassed(): boolean;
  /** Calls a step until it answers. */
  ask<T>(call: Call<T>): Promise<Answer<T>>;
  /**
   * Calls a step for the clusters that are still open, until none is.
   *
   * @param onAnswer may name open clusters that need no further call; they are then neither done nor failed
   */
  each<T extends Tally>(
    clusters: readonly string[],
    step: (selection: Selection) => Call<T>,
    onAnswer?: (answer: T) => Promise<string[] | void> | void,
  ): Promise<BatchResult>;
}

/** A wait answers this often at least, so that the workflow can look at the other hub. */
const MIN_ROUND_MS = 5000;
/** Longer stages have longer rounds, which bounds the history. */
const MAX_ROUNDS = 100;
/** So do steps for more clusters, since each round records their names. */
const NAMES_A_ROUND = 100;

/**
 * Starts a deadline.
 *
 * @param options.cancellable whether a cancel ends its steps
 */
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

/** The failure of a cluster that was still waiting when the last attempt ended. */
export const timedOut = (message = 'it was not done in time'): Failure => ({
  reason: 'Timeout',
  message,
});

/** The failures of the clusters that no further attempt helps. */
export const errorsOf = ({ failed }: Tally): Record<string, Failure> =>
  Object.fromEntries(Object.entries(failed).map(([name, message]) => [name, { reason: 'Error', message }]));
