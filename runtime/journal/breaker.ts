/** Limits the time that callers lose to a bucket that does not answer. */
import { errorMessage } from '../../api/core/errors.js';
import { sleepUnlessAborted } from '../poll.js';

export interface Breaker {
  /**
   * Repeats a call until it succeeds, but waits for at most a second. After that no caller waits, and only the newest
   * call is repeated, until it has succeeded.
   *
   * @returns why the call is not known to have succeeded
   */
  run(call: () => Promise<void>): Promise<string | undefined>;
  problem(): string | undefined;
}

/** The wait counts ticks, not time. A process that was frozen must ask the bucket before it acts again. */
const TICK_MS = 50;
const MAX_TICKS = 18;
const RETRY_MS = 100;
const RECOVERY_MS = 1_000;

interface BreakerOptions {
  /** The problem while no call has failed yet. */
  silence: string;
  signal: AbortSignal;
  /** While it has a problem, callers of this breaker do not wait either. */
  upstream?: Breaker;
}

export function createBreaker({ silence, signal, upstream }: BreakerOptions): Breaker {
  let tripped: { call: () => Promise<void>; problem: string } | undefined;
  const problem = (): string | undefined => upstream?.problem() ?? tripped?.problem;

  async function recover(
    state: NonNullable<typeof tripped>,
    pending: Promise<string | undefined>,
  ): Promise<void> {
    tripped = state;
    for (
      let failure = await pending;
      failure !== undefined && !signal.aborted;
      failure = await findFailure(state.call)
    ) {
      state.problem = failure;
      await sleepUnlessAborted(RECOVERY_MS, signal);
    }
    tripped = undefined;
  }

  async function run(call: () => Promise<void>): Promise<string | undefined> {
    if (tripped !== undefined) tripped.call = call;
    if (problem() !== undefined) return problem();
    const wait = { failure: silence, isOver: false };
    const attempts = repeat(call, wait);
    const hasSucceeded = await raceTicks(attempts, () => problem() !== undefined);
    wait.isOver = true;
    if (hasSucceeded) return undefined;
    if (tripped === undefined) void recover({ call, problem: wait.failure }, attempts);
    return problem();
  }

  return { run, problem };
}

export const findFailure = (call: () => Promise<void>): Promise<string | undefined> =>
  call().then(() => undefined, errorMessage);

async function repeat(
  call: () => Promise<void>,
  wait: { failure: string; isOver: boolean },
): Promise<string | undefined> {
  while (!wait.isOver) {
    const failure = await findFailure(call);
    if (failure === undefined) return undefined;
    wait.failure = failure;
    await sleepUnlessAborted(RETRY_MS, undefined);
  }
  return wait.failure;
}

/** Whether the work ended first. */
function raceTicks(work: Promise<unknown>, givesUp: () => boolean): Promise<boolean> {
  let timer: NodeJS.Timeout;
  let ticks = 0;
  const expiry = new Promise<false>((resolve) => {
    timer = setInterval(() => {
      ticks += 1;
      if (ticks >= MAX_TICKS || givesUp()) resolve(false);
    }, TICK_MS);
  });
  return Promise.race([work.then(() => true), expiry]).finally(() => clearInterval(timer));
}
