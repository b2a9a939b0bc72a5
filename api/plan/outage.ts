/** The time limits and messages for targets that do not answer. Workflow code may import this file. */
import type { ActionInput, Retry } from './snapshot/run.js';
import type { Unreachable } from './types.js';

/** A target counts as not answering once a request has failed, or has had no response for this long. */
export const SILENCE_MS = 3_000;
/** The time that a step with emergency settings has beyond its limit, to stop its work. */
export const STOP_GRACE_MS = 3_000;

/** For this long, progress on many objects starts the limit of such a step again. */
export const MAX_RENEWAL_MS = 600_000;

/** Such a step ends within its limit plus this. */
export const EMERGENCY_OVERRUN_MS = 5_000;
/** An emergency step waits at most this part of its limit before each of its activities falls back. */
const FALLBACK_SHARE = 0.2;
const MIN_FALLBACK_MS = 500;

/** How long an activity waits for a worker of its site. Only an emergency step has a `limitMs`. */
export const fallbackWaitMs = (fallbackMs: number, limitMs = Infinity): number =>
  Math.min(fallbackMs, Math.max(MIN_FALLBACK_MS, Math.ceil(limitMs * FALLBACK_SHARE)));

/** The retry policy's delay after the given number of failures. */
export function retryDelayMs(retry: Readonly<Retry>, failures: number): number {
  const delay = retry.intervalMs * retry.backoffMultiplier ** (failures - 1);
  return Math.min(delay, Math.max(retry.maxIntervalMs, retry.intervalMs));
}

/** The time that an action takes if every attempt uses up its timeout. */
export function timeLimitOf({
  timeoutMs,
  totalTimeoutMs = Infinity,
  retry,
}: Pick<ActionInput, 'timeoutMs' | 'totalTimeoutMs' | 'retry'>): number {
  let ms = timeoutMs;
  for (let failures = 1; failures <= retry.limit; failures += 1)
    ms += retryDelayMs(retry, failures) + timeoutMs;
  return Math.ceil(Math.min(ms, totalTimeoutMs));
}

export const describeTarget = ({ kind, name, secret }: Omit<Unreachable, 'since' | 'cause'>): string =>
  `${kind.toLowerCase()} ${name}${secret === undefined ? '' : ` (Secret ${secret})`}`;

/** The cause for a cluster that answers with 401. The limits of an outage apply, but it is none. */
export const CREDENTIALS_REJECTED =
  'it rejects the credentials with HTTP status 401, so its workloads may still run';

export const isAlive = ({ cause }: Pick<Unreachable, 'cause'>): boolean => cause === CREDENTIALS_REJECTED;

export const describeUnreachable = (target: Unreachable): string =>
  `${describeTarget(target)} ${isAlive(target) ? 'is alive, but has refused access' : 'has not answered'} since ${target.since}: ${target.cause}`;

/** The entry of `stopUnconfirmed` for a Job whose name is not known. */
export const unnamedJobOf = (action: string): string => `Job of action "${action}"`;

/** The entry of `stopUnconfirmed` for a command whose pod is not known. */
export const unnamedCommandOf = (action: string): string => `the command of action ${action}`;
