/** Starts Jobs of operations and looks after them, from the main queue (T7.2, T7.5). */
import type { Logger } from 'pino';
import type { OperationView } from '../../api/terraform/operation.js';
import { jobName } from '../../api/terraform/operation-terms.js';
import type { RunPin } from '../../api/terraform/run-pin.js';
import { KubeError, isAlreadyExists } from '../../kube/error.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { ServerRefused } from '../../components/terraform/shared/server-requests.js';
import { Refused } from '../../components/terraform/runner/refused.js';
import type {
  StartAnswer,
  TfExecutingActivities,
  TfHostActivities,
} from '../../workflows/terraform/contract-activities.js';
import { fromKubeError } from '../core/kube-errors.js';
import { accountKube, type ClusterReader } from './fetch/account.js';
import type { IacServer } from './iac-server.js';
import { JOB_LABEL, jobOf, type JobServer } from './job.js';
import { isOver } from './operation-news.js';
import { askServer, refused } from './refusals.js';
import { ENDS, type StartTask } from './start.js';
import { refuseForeign, watchOperation, withHeartbeats } from './watch.js';

/** What Jobs are made with. */
export interface JobDeps {
  server: IacServer;
  cluster: ClusterReader;
  log: Logger;
  /** Default: the usual ones. */
  times?: JobServer['times'];
  /** Between two looks at the pods of an operation, in milliseconds. */
  lookMs?: number;
}

const LOOK_MS = 5000;

/** The activities for executionMode k8s. */
export function createJobActivities(deps: JobDeps): TfExecutingActivities & TfHostActivities {
  const { server, lookMs = LOOK_MS } = deps;
  return {
    tfStartOperation: (task) => withHeartbeats(() => startJob(deps, task)),
    async tfWatchOperation(task) {
      const pin = await askServer(server.pin(task.run));
      let lookedAt = 0;
      const news = await watchOperation(server, task, {
        nameOf: (job) => `Job ${pin.namespace}/${job}`,
        look: async (view) => {
          // What hosts carry out has no pods, whoever asks by this name: pods would prove nothing.
          if (pin.executionMode !== 'k8s' || Date.now() < lookedAt + lookMs) return;
          lookedAt = Date.now();
          // Whether it goes on is told by the server, also while the pods cannot be looked at.
          await endDead(deps, pin, view).catch((error: unknown) => {
            deps.log.warn(
              { err: error, operation: task.operation },
              'the pods of an operation are not looked at',
            );
          });
        },
      });
      if (news.state === 'revoked' && pin.executionMode === 'k8s')
        await removeRevoked(deps, pin, task.operation);
      return news;
    },
  };
}

/** Makes the Job of an operation; one that is there already is it. Refusals are answers. */
async function startJob(deps: JobDeps, { run, operation, place }: StartTask): Promise<StartAnswer> {
  refuseForeign(run, operation);
  const { server, times } = deps;
  if (place.mode !== 'k8s')
    return refused('BadRequest', `executionMode ${place.mode} is not carried out from this queue`);
  const job = jobName(operation);
  try {
    const pin = await server.pin(run);
    const object = await jobOf(pin, operation, { address: server.address, ...(times && { times }) });
    const { kube, user } = accountKube(deps.cluster, pin, new AbortController().signal);
    const { record } = await server.prepare(operation, { executionMode: 'k8s', hostId: job });
    const started: StartAnswer = { kind: 'started', hostId: job, host: `Job ${pin.namespace}/${job}` };
    if (isOver(record)) return started;
    return (await create(kube, object, user)) ?? started;
  } catch (error) {
    if (error instanceof Refused) return refused(error.reason, error.message);
    if (error instanceof ServerRefused && ENDS.has(error.reason)) return refused(error.reason, error.message);
    throw error;
  }
}

async function create(
  kube: KubeClient,
  object: KubeObject,
  user: string,
): Promise<Extract<StartAnswer, { kind: 'refused' }> | undefined> {
  try {
    await kube.create(object);
    return undefined;
  } catch (error) {
    if (isAlreadyExists(error)) return undefined;
    if (!(error instanceof KubeError)) throw error;
    const failure = fromKubeError(error, { identity: user, effect: 'None' });
    if (failure.kind === 'retry') throw error;
    return refused(failure.reason, failure.message);
  }
}

/**
 * Deletes the Job of an operation that never begins, such as one whose pod waits for an image that does not come: nobody else
 * would. Where the account may not, it stays until somebody deletes it; it does nothing.
 */
async function removeRevoked({ cluster, log }: JobDeps, pin: RunPin, operation: string): Promise<void> {
  const { namespace } = pin;
  const name = jobName(operation);
  try {
    const { kube } = accountKube(cluster, pin, new AbortController().signal);
    const key = { apiVersion: 'batch/v1', kind: 'Job', namespace, name };
    await kube.delete(key, { propagationPolicy: 'Background' });
  } catch (error) {
    log.info({ err: error, operation, job: `${namespace}/${name}` }, 'the Job of a revoked operation stays');
  }
}

type Pod = KubeObject & { status?: { phase?: string } };

/**
 * Ends an operation whose pods have all ended without a result. Pods that are gone prove nothing: their node may not have
 * heard of it (T7.5).
 */
async function endDead(
  { server, cluster }: JobDeps,
  pin: RunPin,
  { operation, record }: OperationView,
): Promise<void> {
  if (isOver(record)) return;
  const { id } = operation;
  const { kube } = accountKube(cluster, pin, new AbortController().signal);
  const { items } = await kube.list<Pod>(
    { apiVersion: 'v1', kind: 'Pod' },
    { namespace: pin.namespace, labelSelector: `${JOB_LABEL}=${id}` },
  );
  const hasEnded = ({ status }: Pod): boolean => status?.phase === 'Succeeded' || status?.phase === 'Failed';
  if (items.length === 0 || !items.every(hasEnded)) return;
  // What was said meanwhile counts: the server takes the first.
  try {
    await server.revoke(id, 'its Job ended before it began');
  } catch (error) {
    if (!(error instanceof ServerRefused) || error.reason !== 'Begun') throw error;
    await server.lose(id, jobName(id));
  }
}
