/** Builds the result of a finished Job and sets its TTL. */
import type { ActionOutputs } from '../../../../api/plan/types.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { explainPodFailure } from './job-diagnosis.js';
import type { RecordedPod } from './job-recorder.js';
import { jobEndOf, keyOfJob } from './job-state.js';
import type { Job, JobEnd } from './job-state.js';
import { declaresOutputs } from '../../attempt/handler.js';
import { readJobResult } from './job-result.js';
import { checkScriptShell } from './script-shell.js';

/** Minimum time for recording the result before a TTL may delete the Job. */
const MIN_TTL_SECONDS = 60;

type Concluded = Extract<AttemptResult, { kind: 'succeeded' | 'failed' | 'retry' }>;

export function jobOutputs(job: Job): ActionOutputs {
  const { uid } = job.metadata;
  return { jobRef: { ...keyOfJob(job), ...(uid !== undefined && { uid }) } };
}

export const describeJob = (job: Job): string =>
  `Job ${job.metadata.namespace ?? 'default'}/${job.metadata.name}`;

/** Builds the result of an attempt whose Job has finished. */
export async function concludeJob(
  job: Job,
  end: JobEnd,
  ttlSeconds: number | undefined,
  attempt: Attempt,
  recorded?: RecordedPod,
): Promise<Concluded> {
  const outputs = jobOutputs(job);
  const shown = describeJob(job);
  if (end.kind === 'complete') {
    const result = declaresOutputs(attempt) ? await readJobResult(job, attempt) : undefined;
    // The pods must stay until their result has been read.
    if (result?.kind === 'retry') return { ...result, outputs };
    const { note, ...warning } = await checkScriptShell(job, attempt);
    await setTtl(job, ttlSeconds, attempt);
    if (result?.kind === 'failed') return { ...result, outputs };
    const simulated = attempt.simulatesPods === true ? ' (simulated: no container ran)' : '';
    return {
      kind: 'succeeded',
      outputs,
      message: `${shown} completed${simulated}${note}`,
      ...warning,
      ...result,
    };
  }
  const [pods, shell] = await Promise.all([
    explainPodFailure(attempt.kube, job, recorded, attempt),
    checkScriptShell(job, attempt),
  ]);
  await setTtl(job, ttlSeconds, attempt);
  const failure = {
    reason: 'JobFailed',
    message: `${shown} failed: ${end.reason}${end.message === '' ? '' : ` (${end.message})`}${shell.reason === undefined ? '' : shell.note}; ${pods}`,
    outputs,
    effect: 'Done',
  } as const;
  return attempt.task.retry?.rerunJob === true
    ? { kind: 'retry', ...failure, round: 'Settled' }
    : { kind: 'failed', ...failure };
}

/** A running Job has a long TTL so that its result cannot be lost. This replaces it with the requested TTL. */
async function setTtl(job: Job, ttlSeconds: number | undefined, attempt: Attempt): Promise<void> {
  if (ttlSeconds === undefined) return;
  attempt.remember({ jobUid: job.metadata.uid ?? '', completed: jobEndOf(job)?.kind === 'complete' });
  const ended = Date.parse(endTime(job) ?? '');
  const since = Number.isNaN(ended) ? 0 : Math.ceil((attempt.kube.now() - ended) / 1000);
  const ttl = Math.max(ttlSeconds, since + MIN_TTL_SECONDS);
  try {
    await attempt.kube.patch(
      keyOfJob(job),
      { spec: { ttlSecondsAfterFinished: ttl } },
      { kind: 'merge', timeoutMs: 5000 },
    );
  } catch (error) {
    attempt.log.warn(
      { err: error, job: keyOfJob(job) },
      'failed to set ttlSecondsAfterFinished; the Job is kept for a day',
    );
  }
}

function endTime(job: Job): string | undefined {
  const conditions = (job.status?.conditions ?? []) as { type: string; lastTransitionTime?: string }[];
  return conditions.find(({ type }) => type === 'Complete' || type === 'Failed')?.lastTransitionTime;
}
