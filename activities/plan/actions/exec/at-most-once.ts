/**
 * Starts a command at most once in each pod, although Temporal repeats lost attempts (S11.5).
 *
 * | The earlier attempt | The marker is | The next attempt |
 * |---|---|---|
 * | was lost before it claimed the command | absent | runs the command |
 * | was lost with its worker, before it stored the result | `started` | fails with effect Unknown |
 * | was abandoned by Temporal, and its worker still reads | `started`, and renewed | waits for the result |
 * | found that Kubernetes refused the command | `released` | runs the command |
 * | reached only some of the pods | `started`, with `soFar` | runs it in the others |
 * | stored the result | `ended` | returns that result |
 */
import type { ExecAction } from '../../../../api/plan/actions/exec.js';
import { MAX_UNCONFIRMED_STOPS } from '../../../../api/plan/schema/outage.js';
import { startLongTimer } from '../../../../kube/long-timer.js';
import { sleepUnlessAborted } from '../../../../runtime/poll.js';
import { mustStopEffect } from '../../../core/abort.js';
import { withDeclaredOutputs } from '../../attempt/declared-outputs.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import type { CommandResult, PodOutcome } from './command-result.js';
import { describeContainerPlace, hasEffect, withOutputs } from './command-result.js';
import type { CommandAttempt, PreparedCommand } from './command.js';
import { concludeOutcomes, prepareCommand, runCommand } from './command.js';
import { withFailureOutput } from './failure-output.js';
import type { Marker, MarkerAccess, StartedMarker, StoredMarker } from './marker.js';
import { openMarker, reportLostCommand } from './marker.js';
import { recordPods } from './recorded-pods.js';

/** `silenceMs` includes the time that a worker needs to learn that Temporal has abandoned its attempt. */
export const FOLLOW_TIMES = { renewMs: 3000, pollMs: 1000, silenceMs: 15_000 };
type FollowTimes = typeof FOLLOW_TIMES;

const WRITE_MS = 5000;

const RACE_LOST: AttemptResult = {
  kind: 'retry',
  reason: 'Conflict',
  message: 'another attempt has just claimed the command',
  round: 'Unclear',
};
const LEFT_TO_NEXT_ATTEMPT: AttemptResult = { kind: 'interrupted', effect: 'Unknown' };

const isRunning = (marker: Marker): marker is StartedMarker & { soFar?: undefined } =>
  marker.state === 'started' && marker.soFar === undefined;

export async function runAtMostOnce(
  exec: ExecAction,
  attempt: CommandAttempt,
  times: FollowTimes,
): Promise<AttemptResult> {
  const marker = openMarker(attempt);
  const { value: found, version } = await waitWhileFollowed(marker, attempt, times);
  if (found.state === 'ended') return found.result;
  if (isRunning(found)) return isAbandoned(attempt) ? LEFT_TO_NEXT_ATTEMPT : reportLostCommand(found);
  const partial = found.state === 'started' ? found : undefined;
  const prepared = await prepareCommand(exec, attempt);
  if ('kind' in prepared) return partial === undefined ? prepared : afterOtherPods(prepared, partial);
  if (partial === undefined && prepared.containers.length === 0)
    return concludeOutcomes([...prepared.undone, ...prepared.unreached], prepared);

  const earlier = partial?.soFar?.outcomes ?? [];
  const claim = buildClaim(prepared, earlier, attempt);
  const claimed = await marker.write({ value: claim, version });
  if (claimed === undefined) return RACE_LOST;
  const update = createUpdater(marker, claimed, attempt);
  return follow(
    async (signal) => {
      const outcomes = await runCommand(prepared, attempt, { earlier, signal });
      return conclude({ outcomes, earlier }, prepared, { ...attempt, signal });
    },
    { claim, update, attempt, times },
  );
}

/** If the command has not started in a pod, this keeps a late attempt from starting it. */
export async function settleCommand(attempt: Attempt): Promise<AttemptResult> {
  const marker = openMarker(attempt);
  const { value: found, version } = await marker.read();
  if (found.state === 'ended') return found.result;
  if (isRunning(found)) return reportLostCommand(found);
  const result =
    found.state === 'started'
      ? afterOtherPods(refuseAction('Interrupted', 'the command did not start in the other pods'), found)
      : refuseAction('Interrupted', 'the command did not start');
  return (await marker.write({ value: { state: 'ended', result }, version })) === undefined
    ? RACE_LOST
    : result;
}

const isAbandoned = ({ signal }: Attempt): boolean => signal.aborted && !mustStopEffect(signal);

const afterOtherPods = (
  result: Exclude<CommandResult, { kind: 'succeeded' }>,
  { soFar, outputs }: StartedMarker,
): AttemptResult => ({
  ...result,
  message: `${result.message}; before that, ${soFar?.message}`,
  effect: outputs?.stopUnconfirmed === undefined ? 'Done' : 'Unknown',
  outputs,
});

/** Compares no clocks: the marker must change within `silenceMs`. */
async function waitWhileFollowed(
  marker: MarkerAccess,
  attempt: Attempt,
  { pollMs, silenceMs }: FollowTimes,
): Promise<StoredMarker> {
  let found = await marker.read();
  for (let silentMs = 0; isRunning(found.value) && silentMs < silenceMs; silentMs += pollMs) {
    attempt.reportProgress('waiting for the result of the command, which an earlier attempt has started');
    await sleepUnlessAborted(pollMs, attempt.signal);
    const now = await marker.read().catch((error: unknown) => {
      if (!attempt.signal.aborted) throw error;
    });
    if (now === undefined) break;
    if (now.version !== found.version) silentMs = 0;
    found = now;
  }
  return found;
}

function buildClaim(
  prepared: PreparedCommand,
  earlier: readonly PodOutcome[],
  attempt: Attempt,
): StartedMarker {
  const before = earlier.map(({ pod }) => pod);
  const containers = prepared.containers.filter(({ pod }) => !before.includes(pod.name));
  return {
    state: 'started',
    places: containers.slice(0, MAX_UNCONFIRMED_STOPS).map(describeContainerPlace),
    outputs: recordPods(prepared.exec, [...before, ...containers.map(({ pod }) => pod.name)], attempt),
  };
}

interface Concluded {
  result: AttemptResult;
  next: Marker;
}

async function conclude(
  { outcomes, earlier }: Record<'outcomes' | 'earlier', readonly PodOutcome[]>,
  prepared: PreparedCommand,
  attempt: Attempt,
): Promise<Concluded> {
  const ran = outcomes.filter(({ result }) => hasEffect(result));
  const pods = recordPods(
    prepared.exec,
    ran.map(({ pod }) => pod),
    attempt,
  );
  const combined = withOutputs(concludeOutcomes(outcomes, prepared), pods);
  const result = await withDeclaredOutputs(await withFailureOutput(combined, outcomes, attempt), attempt);
  if (ran.length === 0) return { result, next: { state: 'released' } };
  if (combined.kind === 'succeeded' || combined.kind === 'failed')
    return { result, next: { state: 'ended', result } };
  const stored = ran.map((one) => (earlier.includes(one) ? one : toStoredOutcome(one)));
  const soFar = { outcomes: stored, message: combined.message ?? '' };
  return { result, next: { state: 'started', places: [], outputs: combined.outputs, soFar } };
}

/** A cancel leaves a command without a result, and must not pass for one that has not started. */
function toStoredOutcome({ pod, result }: PodOutcome): PodOutcome {
  const { outputs, message = 'no result' } = result;
  if (result.kind === 'succeeded') return { pod, result: { kind: 'succeeded', outputs, message } };
  return result.kind === 'failed'
    ? { pod, result: { ...result, message: `${message} (an earlier attempt; see "drover logs")` } }
    : { pod, result: { kind: 'failed', reason: 'CommandResultLost', effect: 'Unknown', outputs, message } };
}

/** Only the holder of a claim changes it, so a conflict means that the response to its own write was lost. */
function createUpdater(
  marker: MarkerAccess,
  claimed: string,
  { log }: Attempt,
): (value: Marker) => Promise<void> {
  let version: string | undefined = claimed;
  return async (value) => {
    const signal = AbortSignal.timeout(WRITE_MS);
    try {
      version &&= await marker.write({ value, version }, signal);
      version ??= await marker.write({ value, version: (await marker.read(signal)).version }, signal);
    } catch (error) {
      // A later attempt then reports an unknown effect, which is safe.
      log.warn({ err: error }, 'failed to record the state of a command');
    }
  };
}

interface Following {
  claim: StartedMarker;
  update: (value: Marker) => Promise<void>;
  attempt: Attempt;
  times: FollowTimes;
}

/**
 * Only a cancel and the attempt's deadline end the work. If Temporal abandons the attempt, as after an outage, this
 * returns at once, and the work goes on and leaves its result for the next attempt.
 */
async function follow(
  work: (signal: AbortSignal) => Promise<Concluded>,
  { claim, update, attempt, times }: Following,
): Promise<AttemptResult> {
  const [reading, ended] = [new AbortController(), new AbortController()];
  const stopTimer = startLongTimer(attempt.deadline - Date.now(), () => reading.abort('timeout'));
  let renewing = Promise.resolve();
  const renew = async (): Promise<void> => {
    for (let renewal = 1; !ended.signal.aborted; renewal += 1) {
      await update({ ...claim, renewal });
      await sleepUnlessAborted(times.renewMs, ended.signal);
    }
  };
  const abandoned = new Promise<AttemptResult>((resolve) => {
    const onAbort = (): void => {
      if (!isAbandoned(attempt)) return reading.abort(attempt.signal.reason);
      renewing = renew();
      resolve(LEFT_TO_NEXT_ATTEMPT);
    };
    attempt.signal.addEventListener('abort', onAbort, { once: true, signal: ended.signal });
  });
  const finish = async (): Promise<AttemptResult> => {
    const { result, next } = await work(reading.signal).finally(() => {
      stopTimer();
      ended.abort();
    });
    await renewing;
    await update(next);
    return result;
  };
  return Promise.race([finish(), abandoned]);
}
