import { backoffMs } from '../../../../api/core/backoff.js';
import type { KubeClient } from '../../../../kube/client.js';
import { isRetryable, KubeError } from '../../../../kube/error.js';
import { isResourceVersionExpired, listAndWatch } from '../../../../kube/list-and-watch.js';
import { sleepUnlessAborted } from '../../../../runtime/poll.js';
import { explainBlockedPods } from './job-diagnosis.js';
import { jobEndOf, keyOfJob } from './job-state.js';
import type { Job, JobEnd } from './job-state.js';

/** Delay before retrying a failed API call. */
const RETRY_MS = 1000;

export type JobWaitResult = { kind: 'ended'; job: Job; end: JobEnd } | { kind: 'gone' } | { kind: 'aborted' };

/**
 * Watches a Job until it finishes. Keeps retrying through API server outages for as long as the attempt lasts.
 *
 * @throws KubeError if the error is not retryable, such as a missing permission
 */
export async function waitForJob(
  kube: KubeClient,
  created: Job,
  signal: AbortSignal,
): Promise<JobWaitResult> {
  const key = keyOfJob(created);
  const { apiVersion, kind, namespace, name } = key;
  const isOurs = (job: Pick<Job, 'metadata'>): boolean => job.metadata.uid === created.metadata.uid;
  const ended = (job: Job): JobWaitResult | undefined => {
    const end = jobEndOf(job);
    return end === undefined ? undefined : { kind: 'ended', job, end };
  };
  const known = ended(created);
  if (known !== undefined) return known;
  const steps = listAndWatch({
    known: created.metadata.resourceVersion ?? '0',
    // An identity may be allowed to watch a Job by name without being allowed to list Jobs.
    read: async () => {
      const job = await kube.get<Job>(key, { signal });
      return { job, version: job?.metadata.resourceVersion ?? '0' };
    },
    watch: (version) =>
      kube.watch<Job>(
        { apiVersion, kind },
        { namespace, fieldSelector: `metadata.name=${name}`, resourceVersion: version, signal },
      ),
    // Retries a 401 because the token is refreshed during the wait.
    shouldRetry: (error) =>
      isRetryable(error) ||
      isResourceVersionExpired(error) ||
      (error instanceof KubeError && error.code === 401),
    backoff: { minMs: RETRY_MS, maxMs: RETRY_MS },
    signal,
  });
  for await (const step of steps) {
    if (step.kind === 'failed') continue;
    if (step.kind === 'read') {
      const { job } = step.state;
      if (job === undefined || !isOurs(job)) return { kind: 'gone' };
      const found = ended(job);
      if (found !== undefined) return found;
      continue;
    }
    const { event } = step;
    if (event.type === 'BOOKMARK' || !isOurs(event.object)) continue;
    // A Job deleted by its TTL had already finished, and its final state shows how.
    const found = ended(event.object);
    if (found !== undefined) return found;
    if (event.type === 'DELETED') return { kind: 'gone' };
  }
  return { kind: 'aborted' };
}

const BLOCKED_POLL_BACKOFF = { minMs: 3_000, maxMs: 30_000 };

/**
 * Periodically reports what keeps a Job from running, until the signal is aborted. Reads pods only while there are
 * none, or some are not ready.
 */
export async function reportWhileJobBlocked(
  kube: KubeClient,
  created: Job,
  { report, signal }: { report: (message: string) => void; signal: AbortSignal },
): Promise<void> {
  const shown = `Job ${created.metadata.namespace ?? 'default'}/${created.metadata.name}`;
  for (let polls = 1; ; polls += 1) {
    await sleepUnlessAborted(backoffMs(BLOCKED_POLL_BACKOFF, polls), signal);
    if (signal.aborted) return;
    const job = await kube.get<Job>(keyOfJob(created), { signal }).catch(() => undefined);
    if (job === undefined) continue;
    const { ready = 0, active = 0 } = job.status ?? {};
    if (job.spec?.suspend === true) report(`${shown} is waiting: ${JOB_SUSPENDED_MESSAGE}`);
    else if (active === 0 || ready < active) {
      const problem = await explainBlockedPods(kube, job);
      if (problem !== '' && !signal.aborted) report(`${shown} is waiting: ${problem}`);
    }
  }
}

export const JOB_SUSPENDED_MESSAGE =
  'it is suspended (spec.suspend is true); it resumes when that is set to false';

/**
 * The result of deleting a Job. `gone`: it no longer existed. `unanswered`: the signal was aborted before the API
 * server responded.
 */
export type JobDeletion = 'deleted' | 'gone' | 'unanswered';

/**
 * Deletes the Job with this UID, using background propagation. Retries until `signal` is aborted.
 *
 * @throws KubeError if the delete is rejected
 */
export async function deleteJob(kube: KubeClient, job: Job, signal: AbortSignal): Promise<JobDeletion> {
  const { uid } = job.metadata;
  // A delete that got no response may still have taken effect.
  let absent: JobDeletion = 'gone';
  while (!signal.aborted) {
    try {
      const existed = await kube.delete(keyOfJob(job), {
        ...(uid !== undefined && { uid }),
        propagationPolicy: 'Background',
        signal,
      });
      return existed ? 'deleted' : absent;
    } catch (error) {
      if (signal.aborted) break;
      // A different object now has this name, so ours is gone.
      if (error instanceof KubeError && error.code === 409) return absent;
      if (!isRetryable(error)) throw error;
      absent = 'deleted';
      await sleepUnlessAborted(RETRY_MS, signal);
    }
  }
  return 'unanswered';
}
