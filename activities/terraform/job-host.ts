/** Starts and supervises the Jobs of operations, from the main task queue (T7.2, T7.5). */
import type { Logger } from 'pino';
import { isLivePod } from '../../api/core/pod-status.js';
import type { OperationRecord, OperationView } from '../../api/terraform/operation/operation.js';
import { jobName } from '../../api/terraform/operation/terms.js';
import type { RunPin } from '../../api/terraform/run-pin.js';
import { KubeError, isAlreadyExists } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import { ServerRefused } from '../../runtime/terraform/server-requests.js';
import { OperationRefused } from '../../shared/terraform/operation/refused.js';
import type {
  OperationUpdate,
  StartAnswer,
  TfExecutingActivities,
  TfHostActivities,
} from '../../workflows/terraform/contract/activities.js';
import { fromKubeError } from '../core/kube-errors.js';
import {
  createPodReader,
  describeFailedRead,
  explainFailedCreate,
  explainPod,
  explainUnstartedPods,
} from '../core/pod-diagnosis.js';
import type { Pod, PodReader } from '../core/pod-diagnosis.js';
import { createWorkspaceKubeClient, type ClusterReader } from './fetch/account.js';
import type { IacServer } from './iac-server.js';
import { JOB_LABEL, RUNNER_CONTAINER, buildOperationJob, type JobServer } from './job.js';
import { isOperationFinished } from './operation-update.js';
import { awaitServerResponse, refusedAnswer } from './refusals.js';
import { START_REJECTION_REASONS, type StartTask } from './start.js';
import { assertOperationOfRun, watchOperation, withHeartbeats } from './watch.js';

export interface JobDeps {
  server: IacServer;
  cluster: ClusterReader;
  log: Logger;
  /** Overrides for the runner's default timings. */
  times?: JobServer['times'];
  /** Interval between polls of an operation's pods, in milliseconds. */
  pollMs?: number;
}

const POLL_MS = 5000;

/** The activities for executionMode k8s. */
export function createJobActivities(deps: JobDeps): TfExecutingActivities & TfHostActivities {
  const { server, pollMs = POLL_MS } = deps;
  return {
    tfStartOperation: (task) => withHeartbeats(() => startJob(deps, task)),
    async tfWatchOperation(task) {
      const pin = await awaitServerResponse(server.pin(task.run));
      let polledAt = 0;
      const update = await watchOperation(server, task, {
        nameOf: (job) => `Job ${pin.namespace}/${job}`,
        poll: async (view) => {
          // An operation that runs on a host has no pods, even if a caller uses this activity for it, so pods would
          // prove nothing.
          if (pin.executionMode !== 'k8s' || Date.now() < polledAt + pollMs) return;
          polledAt = Date.now();
          // The server reports the operation's progress even while the pods cannot be read.
          await endIfPodsExited(deps, pin, view).catch((error: unknown) => {
            deps.log.warn({ err: error, operation: task.operation }, 'cannot check the pods of an operation');
          });
        },
      });
      if (pin.executionMode !== 'k8s') return update;
      if (update.state === 'prepared' && update.revision <= task.revision)
        return withHeartbeats(async () => ({
          ...update,
          ...(await superviseStart(deps, pin, task.operation)),
        }));
      if (update.end !== undefined)
        await deleteUnendingJob(deps, pin, { operation: task.operation, state: update.state });
      return update;
    },
  };
}

/** Creates the operation's Job, or adopts it if it already exists. Rejections are returned, not thrown. */
async function startJob(deps: JobDeps, { run, operation, place }: StartTask): Promise<StartAnswer> {
  assertOperationOfRun(run, operation);
  const { server } = deps;
  if (place.mode !== 'k8s')
    return refusedAnswer('BadRequest', `executionMode ${place.mode} does not run on this task queue`);
  const job = jobName(operation);
  try {
    const pin = await server.pin(run);
    const object = await buildJob(deps, pin, operation);
    const { record } = await server.prepare(operation, { executionMode: 'k8s', hostId: job });
    const started: StartAnswer = { kind: 'started', hostId: job, host: `Job ${pin.namespace}/${job}` };
    if (isOperationFinished(record)) return started;
    return (await createJob(deps, pin, object)) ?? started;
  } catch (error) {
    if (error instanceof OperationRefused) return refusedAnswer(error.reason, error.message);
    if (error instanceof ServerRefused && START_REJECTION_REASONS.has(error.reason))
      return refusedAnswer(error.reason, error.message);
    throw error;
  }
}

const buildJob = ({ server, times }: JobDeps, pin: RunPin, operation: string): Promise<KubeObject> =>
  buildOperationJob(pin, operation, { address: server.address, ...(times && { times }) });

async function createJob(
  { cluster }: JobDeps,
  pin: RunPin,
  object: KubeObject,
): Promise<Extract<StartAnswer, { kind: 'refused' }> | undefined> {
  const { kube, user } = createWorkspaceKubeClient(cluster, pin, new AbortController().signal);
  try {
    await kube.create(object);
    return undefined;
  } catch (error) {
    if (isAlreadyExists(error)) return undefined;
    if (!(error instanceof KubeError)) throw error;
    const failure = fromKubeError(error, { identity: user, effect: 'None' });
    if (failure.kind === 'retry') throw error;
    return refusedAnswer(failure.reason, failure.message);
  }
}

/**
 * Deletes the Job of a finished operation if it would never complete: because the operation was revoked, for example
 * when its image cannot be pulled, or because a sidecar keeps the pod running. If the service account lacks permission,
 * the Job remains until a user deletes it.
 */
async function deleteUnendingJob(
  { cluster, log }: JobDeps,
  pin: RunPin,
  { operation, state }: { operation: string; state: OperationRecord['state'] },
): Promise<void> {
  const { namespace } = pin;
  const name = jobName(operation);
  // The runner of a lost operation may have been released while it is alive, and must not be interrupted from here.
  const isKeptAlive = (pod: Pod): boolean =>
    (pod.spec?.containers?.length ?? 0) > 1 && (state === 'ended' || hasRunnerExited(pod));
  try {
    const reader = openPodReader(cluster, pin);
    const pods = await listPods(reader, operation).catch((error: unknown): Pod[] => {
      if (state === 'revoked') return [];
      throw error;
    });
    const isUnending =
      state === 'revoked' ? pods.length === 0 || pods.some(isLivePod) : pods.some(isKeptAlive);
    if (!isUnending) return;
    const key = { apiVersion: 'batch/v1', kind: 'Job', namespace, name };
    await reader.kube.delete(key, { propagationPolicy: 'Background' });
  } catch (error) {
    log.info(
      { err: error, operation, job: `${namespace}/${name}` },
      'cannot delete the Job of a finished operation',
    );
  }
}

const listPods = async ({ kube, namespace, signal }: PodReader, operation: string): Promise<Pod[]> =>
  (
    await kube.list<Pod>(
      { apiVersion: 'v1', kind: 'Pod' },
      { namespace, labelSelector: `${JOB_LABEL}=${operation}`, signal },
    )
  ).items;

const openPodReader = (cluster: ClusterReader, pin: RunPin): PodReader =>
  createPodReader(createWorkspaceKubeClient(cluster, pin, new AbortController().signal).kube, pin.namespace);

/**
 * Explains why an operation's runner has not started, unless its pod is starting normally. The workflow does not start
 * an operation again while it has such a problem, so a Job that may have been deleted is created again here.
 */
async function superviseStart(
  deps: JobDeps,
  pin: RunPin,
  operation: string,
): Promise<Pick<OperationUpdate, 'podProblem'>> {
  const reader = openPodReader(deps.cluster, pin);
  const name = jobName(operation);
  let pods: Pod[] = [];
  let why: string | undefined;
  try {
    pods = await listPods(reader, operation);
    why = await (pods.length === 0
      ? explainFailedCreate(reader, { name }, pods)
      : explainUnstartedPods(reader, pods));
  } catch (error) {
    why = describeFailedRead(reader, 'pods', error);
  }
  if (why === undefined) return {};
  const refused =
    pods.length === 0 ? await createJob(deps, pin, await buildJob(deps, pin, operation)) : undefined;
  return { podProblem: `Job ${pin.namespace}/${name} has not started: ${refused?.message ?? why}` };
}

/** An injected sidecar keeps the pod Running, so the runner's container counts too. It is never restarted. */
const hasRunnerExited = ({ status: { phase, containerStatuses = [] } = {} }: Pod): boolean =>
  phase === 'Succeeded' ||
  phase === 'Failed' ||
  containerStatuses.some(({ name, state }) => name === RUNNER_CONTAINER && state?.terminated !== undefined);

/**
 * Ends an operation whose runner has terminated without a result. Missing pods prove nothing, because their node may
 * not know that they were deleted (T7.5).
 */
async function endIfPodsExited(
  { server, cluster }: JobDeps,
  pin: RunPin,
  { operation, record }: OperationView,
): Promise<void> {
  if (isOperationFinished(record)) return;
  const { id } = operation;
  const reader = openPodReader(cluster, pin);
  const pods = await listPods(reader, id);
  const [pod] = pods;
  if (pod === undefined || !pods.every(hasRunnerExited)) return;
  const cause = await explainPod(reader, pod);
  // A result reported in the meantime takes precedence, because the server keeps the first outcome.
  try {
    await server.revoke(id, `its Job ended before the operation started: ${cause}`);
  } catch (error) {
    if (!(error instanceof ServerRefused) || error.reason !== 'Begun') throw error;
    await server.markLost(id, { job: jobName(id), cause });
  }
}
