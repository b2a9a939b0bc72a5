/** Stops Jobs after a cancellation or timeout, when settling, and for an undo (S3.26). */
import { leavesJobWork, ROLLBACK_ADVICE, WORK_NOT_UNDONE } from '../../../../api/plan/undo/job-work.js';
import { errorMessage } from '../../../../api/core/errors.js';
import { formatDuration } from '../../../../api/core/duration.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import { KubeError } from '../../../../kube/error.js';
import { PODS_REMAIN } from '../../attempt/handler.js';
import type { Attempt, AttemptResult, Memo, PodsStopState } from '../../attempt/handler.js';
import { concludeJob, jobOutputs, describeJob } from './job-conclude.js';
import {
  findActionJobs,
  findActionPods,
  findDeletedJob,
  jobFromReference,
  findJobsOfOrphanedPods,
} from './job-find.js';
import { waitForPodsToStop, describeJobFate, gracePeriodMs, STOP_WAIT_MS } from './job-pods.js';
import type { StopCause } from './job-pods.js';
import { explainPodFailure } from './job-diagnosis.js';
import type { RecordedPod } from './job-recorder.js';
import { jobEndOf, keyOfJob, listJobPods } from './job-state.js';
import type { Job } from './job-state.js';
import type { Pod } from '../../../core/pod-diagnosis.js';
import { deleteJob, JOB_SUSPENDED_MESSAGE } from './job-wait.js';
import type { JobDeletion } from './job-wait.js';
import { fromKubeError } from '../../../core/kube-errors.js';
import { inOtherCluster } from '../../attempt/other-cluster.js';

/**
 * How long the attempt itself waits for pods. Temporal allows it 30 s beyond its timeout. `settle` continues the wait.
 */
const STOP_MS = 25_000;

/** Adds the pods that may still be running to the outputs. */
export const withUnconfirmedPods = (outputs: ActionOutputs, pods: PodsStopState): ActionOutputs =>
  pods.kind === 'unconfirmed' ? { ...outputs, stopUnconfirmed: pods.places } : outputs;

/** How a Job was stopped. Used in messages while waiting for its pods. */
export interface JobStopContext {
  cause: StopCause;
  /** Whether the Job was already gone when Drover tried to delete it. */
  isGone: boolean;
  signal: AbortSignal;
}

export const waitForPodsOfDeletedJob = (
  job: Job,
  attempt: Attempt,
  stopContext: JobStopContext,
): Promise<PodsStopState> =>
  waitFor(attempt, {
    ...stopContext,
    job,
    find: (abort) => listJobPods(attempt.kube, job, { signal: abort }),
  });

function waitFor(
  attempt: Attempt,
  {
    job,
    find,
    cause,
    isGone,
    signal,
  }: JobStopContext & { job: Job; find: (signal: AbortSignal) => Promise<Pod[]> },
): Promise<PodsStopState> {
  const memo = attempt.remembered;
  // A long wait spans several attempts. Each resumes with the previous attempt's progress, last message and start time.
  const stoppedAt = typeof memo?.stoppedAt === 'number' ? memo.stoppedAt : attempt.kube.now();
  const deleted = deletedMemoKey(job);
  const wasGone = isGone && memo?.[deleted] !== true;
  let kept: Memo = { ...memo, stoppedAt, ...(!wasGone && { [deleted]: true }) };
  const keep = (more: Record<string, string>): void => {
    kept = { ...kept, ...more };
    attempt.remember(kept);
  };
  keep({ jobName: job.metadata.name, jobUid: job.metadata.uid ?? '' });
  return waitForPodsToStop({
    shown: describeJob(job),
    fate: describeJobFate(cause, wasGone),
    find,
    now: () => attempt.kube.now(),
    stoppedAt,
    graceMs: gracePeriodMs(job.spec?.template?.spec),
    waitMs: attempt.task.stop?.waitMs ?? STOP_WAIT_MS,
    report(message) {
      if (message === memo?.said) return;
      attempt.reportProgress(message);
      if (kept.said !== message) keep({ said: message });
    },
    signal,
  });
}

/** The memo key recording that an attempt deleted a Job, which the next attempt will no longer find. */
const deletedMemoKey = ({ metadata }: Job): string => `deleted ${metadata.uid ?? metadata.name}`;

/** Stops a Job after a cancellation or timeout. A Job that has completed in the meantime counts as completed. */
export async function stopJob(
  job: Job,
  attempt: Attempt,
  ttlSeconds: number | undefined,
  recorded?: RecordedPod,
): Promise<Exclude<AttemptResult, { kind: 'skipped' }>> {
  const signal = AbortSignal.timeout(STOP_MS);
  const now = await attempt.kube.get<Job>(keyOfJob(job), { signal }).catch(() => undefined);
  const end = now?.metadata.uid === job.metadata.uid && now !== undefined ? jobEndOf(now) : undefined;
  if (now !== undefined && end?.kind === 'complete') return concludeJob(now, end, ttlSeconds, attempt);

  const timedOut = attempt.signal.reason === 'timeout';
  const why = !timedOut
    ? ''
    : now?.spec?.suspend === true
      ? JOB_SUSPENDED_MESSAGE
      : await explainPodFailure(attempt.kube, job, recorded, attempt);
  const cause: StopCause = timedOut
    ? { kind: 'timedOut', timeoutMs: attempt.task.timeoutMs }
    : { kind: 'cancelled' };
  const { after, pods } = await deleteAndWait(job, attempt, { cause, signal });
  const isOpen = pods === undefined || pods.kind === 'waiting';
  const outputs = pods === undefined ? jobOutputs(job) : withUnconfirmedPods(jobOutputs(job), pods);
  // While the stop is unfinished, `settle` reports its progress.
  const rest = timedOut && isOpen ? '' : `; ${after}`;
  const message = timedOut
    ? `${describeJob(job)} did not finish within ${formatDuration(attempt.task.timeoutMs)}${why === '' ? '' : ` (${why})`}${rest}`
    : `${describeJob(job)}: ${after}`;
  if (!timedOut || isOpen) {
    return { kind: 'interrupted', outputs, effect: 'Unknown', message, unsettled: isOpen, isFinal: true };
  }
  return { kind: 'failed', reason: 'Timeout', message, outputs, effect: 'Unknown' };
}

/** Deletes a Job and waits for its pods. `pods` is absent if the delete failed. */
async function deleteAndWait(
  job: Job,
  attempt: Attempt,
  { cause, signal }: Omit<JobStopContext, 'isGone'>,
): Promise<{ after: string; pods?: PodsStopState }> {
  let deletion: JobDeletion;
  try {
    deletion = await deleteJob(attempt.kube, job, signal);
    if (deletion === 'unanswered') return { after: API_UNRESPONSIVE };
  } catch (error) {
    return { after: `it could not be deleted: ${errorMessage(error)}` };
  }
  const isGone = deletion === 'gone';
  const pods = await waitForPodsOfDeletedJob(job, attempt, { cause, isGone, signal });
  const quiet = isGone ? 'it is gone, and its pods are gone too' : 'it was deleted and its pods are gone';
  return { after: pods.kind === 'quiet' ? quiet : pods.message, pods };
}

const API_UNRESPONSIVE = 'it could not be deleted because the API server did not respond';

/**
 * Deletes the Jobs that the forward run created: the recorded Job or, if none was recorded, those with the action's
 * key.
 */
export async function undoJob(attempt: Attempt): Promise<AttemptResult> {
  const recorded = attempt.task.forward?.outputs?.jobRef;
  const jobs = recorded === undefined ? [] : [jobFromReference(recorded)];
  // Earlier rounds created their own Jobs.
  if (recorded === undefined || (attempt.task.forward?.round ?? 0) > 0) {
    const found = await findActionJobs(attempt, 'forward');
    jobs.push(...found.filter(({ metadata }) => metadata.uid !== recorded?.uid));
    jobs.push(...(await findJobsOfOrphanedPods(attempt, jobs, 'forward')));
  }
  if (jobs.length === 0) {
    return { kind: 'skipped', reason: 'NothingToUndo', message: 'the action left no Job behind' };
  }
  const gone = new Set<Job>();
  for (const job of jobs) {
    attempt.beforeEffect();
    const deletion = await deleteJob(attempt.kube, job, attempt.signal);
    if (deletion === 'unanswered') return notDeleted(job, attempt);
    if (deletion === 'gone') gone.add(job);
  }
  const { ranIn, phase } = attempt.task.forward ?? {};
  if (ranIn !== undefined && phase !== 'Succeeded' && gone.size === jobs.length)
    return inOtherCluster(ranIn, 'its Job does not exist');
  const unconfirmed: Extract<PodsStopState, { kind: 'unconfirmed' }>[] = [];
  for (const job of jobs) {
    const pods = await waitForPodsOfDeletedJob(job, attempt, {
      cause: { kind: 'undone' },
      isGone: gone.has(job),
      signal: attempt.signal,
    });
    // The action's timeout does not limit how long pods take to stop. `settle` continues the wait, as it does in a
    // forward run.
    if (pods.kind === 'waiting') {
      return {
        kind: 'interrupted',
        effect: 'Unknown',
        message: pods.message,
        unsettled: true,
        isFinal: true,
      };
    }
    if (pods.kind === 'unconfirmed') unconfirmed.push(pods);
  }
  // The Jobs of a fenced drill work only on what the drill discards.
  const leavesWork = leavesJobWork(attempt.action) && attempt.task.run.fence === undefined;
  const message = [
    `${jobs.map(describeJob).join(', ')} deleted${leavesWork ? `, but its work is not undone; ${ROLLBACK_ADVICE}` : ''}`,
    ...unconfirmed.map(({ message }) => message),
  ].join('; ');
  const stopUnconfirmed = unconfirmed.flatMap(({ places }) => places);
  return {
    kind: 'succeeded',
    message,
    ...(leavesWork && { reason: WORK_NOT_UNDONE }),
    ...(stopUnconfirmed.length > 0 && { outputs: { stopUnconfirmed } }),
  };
}

function notDeleted(
  job: Job,
  { signal }: Attempt,
): Extract<AttemptResult, { kind: 'retry' | 'interrupted' }> {
  const message = `${describeJob(job)}: ${API_UNRESPONSIVE}`;
  return signal.reason === 'timeout'
    ? { kind: 'retry', reason: 'NotDeleted', message, round: 'Unclear' }
    : { kind: 'interrupted', effect: 'Unknown', message };
}

/** Resumes an undo. Like any settle, it lasts until the pods have stopped. */
async function settleUndo(attempt: Attempt): Promise<AttemptResult> {
  const result = await undoJob(attempt);
  return result.kind === 'interrupted' && result.isFinal === true && attempt.signal.reason === 'timeout'
    ? { kind: 'retry', reason: PODS_REMAIN, message: result.message ?? '', round: 'Unclear' }
    : result;
}

/** Finds the action's Jobs by their marks, deletes them, and waits until their pods have stopped. */
export async function settleJob(attempt: Attempt): Promise<AttemptResult> {
  const { direction } = attempt.task;
  // An automatic undo only deletes, which is idempotent, so it is simply repeated.
  if (direction === 'undo' && attempt.custom !== true) return settleUndo(attempt);
  const jobs = await findActionJobs(attempt, direction);
  const newest = jobs.at(-1);
  const end = newest === undefined ? undefined : jobEndOf(newest);
  if (newest !== undefined && end !== undefined) {
    const result = await concludeJob(newest, end, attempt.action.job?.ttlSecondsAfterFinished, attempt);
    return result.kind === 'retry' ? { ...result, kind: 'failed', effect: 'Done' } : result;
  }
  for (const job of jobs) {
    const left = jobEndOf(job) === undefined ? await remove(job, attempt) : undefined;
    if (left !== undefined) return left;
  }
  const find = (signal: AbortSignal): Promise<Pod[]> => findActionPods(attempt, jobs, { direction, signal });
  const known = newest ?? (await findDeletedJob(attempt, find));
  if (known === undefined) {
    const message = 'no Job or pod of the action was found';
    return { kind: 'failed', reason: 'Interrupted', message, effect: 'Unknown' };
  }
  const pods = await waitFor(attempt, {
    job: known,
    find,
    cause: stopCauseOf(attempt),
    isGone: jobs.length === 0,
    signal: attempt.signal,
  });
  const outputs = withUnconfirmedPods(jobOutputs(known), pods);
  if (pods.kind === 'waiting') {
    return { kind: 'retry', reason: PODS_REMAIN, message: pods.message, round: 'Unclear', outputs };
  }
  const fate = jobs.length === 0 ? 'is gone' : 'was deleted';
  const message =
    pods.kind === 'quiet' ? `${describeJob(known)} ${fate} and its pods are gone` : pods.message;
  return { kind: 'failed', reason: 'Interrupted', message, outputs, effect: 'Unknown' };
}

/** Why the action is being settled, according to its workflow. */
function stopCauseOf({ task: { stop, timeoutMs } }: Attempt): StopCause {
  const kind = stop?.because ?? 'unknown';
  return kind === 'timedOut' ? { kind, timeoutMs } : { kind };
}

/**
 * Deletes a running Job. Returns a result if that fails, because the user must know that the Job may still be running.
 */
async function remove(
  job: Job,
  attempt: Attempt,
): Promise<Extract<AttemptResult, { kind: 'failed' | 'retry' }> | undefined> {
  const outputs = { ...jobOutputs(job), stopUnconfirmed: [describeJob(job)] };
  try {
    if ((await deleteJob(attempt.kube, job, attempt.signal)) !== 'unanswered') return undefined;
    const message = `${describeJob(job)}: ${API_UNRESPONSIVE}`;
    return { kind: 'retry', reason: 'NotDeleted', message, round: 'Unclear', outputs };
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    const failure = fromKubeError(error, { identity: attempt.identity, effect: 'Unknown' });
    const message = `${describeJob(job)} could not be deleted and may still be running; delete it manually: ${failure.message}`;
    return { ...failure, message, outputs };
  }
}
