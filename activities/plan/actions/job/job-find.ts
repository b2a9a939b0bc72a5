/** Uses labels and annotations to find an action's Jobs, and the pods that outlive them. */
import { LABELS } from '../../../../api/core/group.js';
import { positionLabel } from '../../../../api/plan/naming.js';
import type { ObjectReference } from '../../../../api/core/schema.js';
import { isRetryable, KubeError } from '../../../../kube/error.js';
import { undoneUid, effectOwnerOf } from '../../../../workflows/plan/contract.js';
import type { Attempt } from '../../attempt/handler.js';
import { isLivePod } from '../../../../api/core/pod-status.js';
import { listJobPods } from './job-state.js';
import type { Job } from './job-state.js';
import type { Pod } from '../../../core/pod-diagnosis.js';
import { renderJobNamespace, planJob } from './job-template.js';
import { isMarkedBy } from '../../objects/marks.js';

type Direction = 'forward' | 'undo';

/** Identifies a deleted Job from its pods, or from what an earlier attempt remembered. */
export async function findDeletedJob(
  attempt: Attempt,
  find: (signal: AbortSignal) => Promise<Pod[]>,
): Promise<Job | undefined> {
  const { job: block } = attempt.action;
  if (block === undefined) return undefined;
  let pods: Pod[];
  try {
    pods = await find(attempt.signal);
  } catch (error) {
    if (attempt.signal.aborted || isRetryable(error) || !(error instanceof KubeError)) throw error;
    // It is unknown whether pods exist. The action's template shows how long they may take to stop.
    const plan = planJob(block, attempt);
    return 'kind' in plan ? undefined : plan.job;
  }
  const namespace = renderJobNamespace(block, attempt);
  const [owner] = ownersOf(pods, namespace);
  if (owner !== undefined) return owner;
  const { jobName: name, jobUid: uid } = attempt.remembered ?? {};
  if (typeof name !== 'string' || typeof uid !== 'string') return undefined;
  return jobStub({ name, namespace, uid });
}

/** The label selector and key that identify the action's objects across all rounds. */
function actionMarks(attempt: Attempt, direction: Direction): { labelSelector: string; key: string } {
  const { run: identity, at } = attempt.task;
  // An undo uses the marks of the run that created the Job.
  const uid = direction === attempt.task.direction ? effectOwnerOf(identity).uid : undoneUid(identity);
  return {
    labelSelector: `${LABELS.execution}=${uid},${LABELS.action}=${positionLabel(at)}`,
    key: attempt.key.replace(/\/(forward|undo)\/(\d+)$/, `/${direction}/$2`),
  };
}

/** Lists the action's Jobs from all rounds, oldest first. */
export async function findActionJobs(attempt: Attempt, direction: Direction): Promise<Job[]> {
  const { job: block } = attempt.action;
  if (block === undefined) return [];
  const { labelSelector, key } = actionMarks(attempt, direction);
  const { items } = await attempt.kube.list<Job>(
    { apiVersion: 'batch/v1', kind: 'Job' },
    { namespace: renderJobNamespace(block, attempt), labelSelector, signal: attempt.signal },
  );
  return items
    .filter((job) => isMarkedBy(job, key))
    .sort((a, b) => (a.metadata.creationTimestamp ?? '').localeCompare(b.metadata.creationTimestamp ?? ''));
}

/**
 * Lists the action's pods from all rounds. Pods of Jobs created by an older release have no marks, so they are found
 * through their Job.
 */
export async function findActionPods(
  attempt: Attempt,
  jobs: readonly Job[],
  { direction, signal }: { direction: Direction; signal: AbortSignal },
): Promise<Pod[]> {
  const { job: block } = attempt.action;
  if (block === undefined) return [];
  const { labelSelector, key } = actionMarks(attempt, direction);
  const { items } = await attempt.kube.list<Pod>(
    { apiVersion: 'v1', kind: 'Pod' },
    { namespace: renderJobNamespace(block, attempt), labelSelector, signal },
  );
  const others = await Promise.all(jobs.map((job) => listJobPods(attempt.kube, job, { signal })));
  const found = [...items.filter((pod) => isMarkedBy(pod, key)), ...others.flat()];
  return [...new Map(found.map((pod) => [pod.metadata.uid, pod])).values()];
}

/** Finds Jobs, possibly deleted, that the action has not recorded but whose pods are still running. */
export async function findJobsOfOrphanedPods(
  attempt: Attempt,
  jobs: readonly Job[],
  direction: Direction,
): Promise<Job[]> {
  const { labelSelector, key } = actionMarks(attempt, direction);
  const known = new Set(jobs.map(({ metadata }) => metadata.uid));
  const found = await findJobsOfLivePods(attempt, labelSelector, (pod) => isMarkedBy(pod, key));
  return found.filter(({ metadata }) => !known.has(metadata.uid));
}

/** Finds the Jobs that own the running pods matching a label selector. Returns none if listing pods is forbidden. */
export async function findJobsOfLivePods(
  attempt: Attempt,
  labelSelector: string,
  matches: (pod: Pod) => boolean = () => true,
): Promise<Job[]> {
  const { job: block } = attempt.action;
  if (block === undefined) return [];
  const namespace = renderJobNamespace(block, attempt);
  try {
    const { items } = await attempt.kube.list<Pod>(
      { apiVersion: 'v1', kind: 'Pod' },
      { namespace, labelSelector, signal: attempt.signal },
    );
    return ownersOf(
      items.filter((pod) => isLivePod(pod) && matches(pod)),
      namespace,
    );
  } catch (error) {
    if (error instanceof KubeError && error.code === 403) return [];
    throw error;
  }
}

function ownersOf(pods: readonly Pod[], namespace: string): Job[] {
  const owners = pods
    .flatMap(({ metadata }) => metadata.ownerReferences ?? [])
    .filter(({ kind }) => kind === 'Job');
  return [...new Map(owners.map(({ name, uid }) => [uid, jobStub({ name, namespace, uid })])).values()];
}

/** Builds a Job stub from a reference in status. */
export const jobFromReference = ({ name, namespace, uid }: ObjectReference): Job =>
  jobStub({ name, namespace: namespace ?? 'default', uid });

const jobStub = ({ uid, ...named }: { name: string; namespace: string; uid?: string | undefined }): Job => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { ...named, ...(uid !== undefined && { uid }) },
});
