import { ANNOTATIONS, LABELS } from '../../../../api/core/group.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import { decisionNeeded } from '../../../../api/plan/continuation.js';
import { isAlreadyExists, isRetryable, KubeError } from '../../../../kube/error.js';
import { hookId } from '../../attempt/clean-up.js';
import { refuseAction } from '../../attempt/failure.js';
import type {
  Attempt,
  AttemptResult,
  Handler,
  Leftover,
  PlannedWrites,
  WritingHandler,
} from '../../attempt/handler.js';
import { mustStopEffect } from '../../../core/abort.js';
import { concludeJob, jobOutputs, describeJob } from './job-conclude.js';
import { findJobsOfLivePods } from './job-find.js';
import { recordJobPods } from './job-recorder.js';
import { jobEndOf, keyOfJob } from './job-state.js';
import type { Job } from './job-state.js';
import { waitForPodsOfDeletedJob, settleJob, stopJob, undoJob, withUnconfirmedPods } from './job-stop.js';
import { renderJobNamespace, planJob } from './job-template.js';
import type { JobPlan } from './job-template.js';
import { reportWhileJobBlocked, waitForJob } from './job-wait.js';
import { fromKubeError } from '../../../core/kube-errors.js';
import { fieldValidationFor } from '../objects/object-write.js';
import { addObjectContext } from '../objects/object-errors.js';
import type { SecretVariables } from './script-secrets.js';
import {
  checkScriptSecret,
  createScriptSecret,
  readSecretVariables,
  withScriptSecrets,
  withSecretDigest,
} from './script-secrets.js';
import { findScriptUser } from './script-user.js';

/** Timeout for the create request. */
const CREATE_MS = 15_000;

/** Handles Job actions: creates a Job and waits for it to finish. */
export const jobHandler: WritingHandler & Required<Pick<Handler, 'leftovers'>> = {
  run: (attempt) => withScriptSecrets(attempt, 'run', run),
  undo: undoJob,
  settle: (attempt) => withScriptSecrets(attempt, 'settle', settleJob),
  leftovers,
  writes,
};

const NO_BLOCK = { reason: 'InvalidAction', message: 'the action has no "job" block' };

async function writes(attempt: Attempt): Promise<PlannedWrites> {
  const { job: block } = attempt.action;
  if (block === undefined) return { ok: false, ...NO_BLOCK };
  const plan = planJob(block, attempt, await findScriptUser(renderJobNamespace(block, attempt), attempt));
  if ('kind' in plan) return { ok: false, reason: plan.reason, message: plan.message };
  const refused = attempt.policy.refuseObject(plan.job, 'Create');
  if (refused !== undefined) return { ok: false, reason: 'PolicyRefused', message: refused };
  const secrets = await readSecretVariables(attempt);
  if ('kind' in secrets) return { ok: false, reason: secrets.reason, message: secrets.message };
  const warning = await warnIfPodsForbidden(plan.job.metadata.namespace, attempt);
  return {
    ok: true,
    tasks: [{ operation: 'Create', object: plan.job }],
    ...(warning !== undefined && { warning }),
  };
}

/** Without access to a Job's pods, Drover cannot confirm that the Job has stopped. */
async function warnIfPodsForbidden(
  namespace: string,
  { kube, identity, signal }: Attempt,
): Promise<Warning | undefined> {
  try {
    await kube.list({ apiVersion: 'v1', kind: 'Pod' }, { namespace, limit: 1, signal });
    return undefined;
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== 403) return undefined;
    return asWarning(
      'PodsNotReadable',
      `${identity} may not list pods in namespace ${namespace}: after a timeout or cancellation Drover cannot confirm that the Job's pods have stopped, so the action waits for their grace period and ends with StopUnconfirmed, and it cannot report why a pod is not running; grant it get and list on pods, and get on pods/log`,
    );
  }
}

async function run(attempt: Attempt, secrets: SecretVariables): Promise<AttemptResult> {
  const { job: block } = attempt.action;
  if (block === undefined) {
    return { kind: 'failed', ...NO_BLOCK, effect: 'None' };
  }
  const plan = planJob(block, attempt, await findScriptUser(renderJobNamespace(block, attempt), attempt));
  if ('kind' in plan) return plan;
  const refused = attempt.policy.refuseObject(plan.job, 'Create');
  if (refused !== undefined) return refuseAction('PolicyRefused', refused);
  const created = await createOrAdopt(plan, secrets, attempt);
  if ('kind' in created) return created;
  const { job } = created;
  attempt.remember({ jobUid: job.metadata.uid ?? '' });

  await createScriptSecret(job, secrets, attempt);
  const outputs = jobOutputs(job);
  const waiting = new AbortController();
  const endWaiting = (): void => waiting.abort();
  attempt.signal.addEventListener('abort', endWaiting, { once: true });
  void reportWhileJobBlocked(attempt.kube, job, {
    report: (message) => attempt.reportProgress(message),
    signal: waiting.signal,
  });
  const getRecordedPod = recordJobPods(attempt.kube, job, waiting.signal);
  const waited = await waitForJob(attempt.kube, job, attempt.signal).finally(() => {
    attempt.signal.removeEventListener('abort', endWaiting);
    endWaiting();
  });
  switch (waited.kind) {
    case 'ended':
      return concludeJob(waited.job, waited.end, plan.ttlSeconds, attempt, getRecordedPod());
    case 'gone':
      return handleDeletedJob(job, attempt, plan.ttlSeconds);
    case 'aborted':
      if (!mustStopEffect(attempt.signal)) return { kind: 'interrupted', outputs, effect: 'Unknown' };
      return stopJob(job, attempt, plan.ttlSeconds, getRecordedPod());
  }
}

type Ended = Exclude<AttemptResult, { kind: 'skipped' }>;

/** Lists the Jobs of the same hook from earlier runs or rounds, including deleted Jobs whose pods remain. */
async function leftovers(attempt: Attempt): Promise<Leftover[]> {
  const { job: block } = attempt.action;
  if (block === undefined) return [];
  const labelSelector = `${LABELS.hook}=${hookId(attempt.task)}`;
  const { items } = await attempt.kube.list<Job>(
    { apiVersion: 'batch/v1', kind: 'Job' },
    { namespace: renderJobNamespace(block, attempt), labelSelector, signal: attempt.signal },
  );
  const orphaned = await findJobsOfLivePods(attempt, labelSelector);
  const known = new Set(items.map(({ metadata }) => metadata.uid));
  return [...items, ...orphaned.filter(({ metadata }) => !known.has(metadata.uid))].map((job) => ({
    key: keyOfJob(job),
    uid: job.metadata.uid,
    ...(jobEndOf(job) === undefined && {
      waitForPods: () =>
        waitForPodsOfDeletedJob(job, attempt, {
          cause: { kind: 'displaced' },
          isGone: !known.has(job.metadata.uid),
          signal: attempt.signal,
        }),
    }),
  }));
}

async function createOrAdopt(
  { job: wanted, ttlSeconds }: JobPlan,
  secrets: SecretVariables,
  attempt: Attempt,
): Promise<{ job: Job } | Ended> {
  const { kube, signal } = attempt;
  const shown = describeJob(wanted);
  if (attempt.remembered !== undefined) {
    // An earlier attempt of this round created the Job. Creating it again would run it twice.
    const known = await kube.get<Job>(keyOfJob(wanted), { signal });
    const { jobUid, completed } = attempt.remembered;
    if (known !== undefined && known.metadata.uid === jobUid) return { job: known };
    const former: Job = { ...wanted, metadata: { ...wanted.metadata, uid: String(jobUid) } };
    return completed === true
      ? { kind: 'succeeded', outputs: jobOutputs(former), message: `${shown} completed` }
      : handleDeletedJob(former, attempt, ttlSeconds);
  }
  const { resume, round } = attempt.task;
  if (resume?.repeats === false && attempt.round === round) {
    const earlier = await kube.get<Job>(keyOfJob(wanted), { signal });
    const cause = `${shown} does not exist, so it is unknown whether it has run`;
    return earlier
      ? adoptJob(earlier, attempt)
      : { kind: 'failed', ...decisionNeeded(attempt.task, cause), effect: 'None' };
  }
  const conflict = await checkScriptSecret(wanted, secrets, attempt);
  if (conflict !== undefined) return conflict;
  const marked = withSecretDigest(wanted, secrets, attempt);
  attempt.beforeEffect();
  try {
    // Cancellation does not abort this request, because a Job that may or may not exist could not be stopped.
    const fieldValidation = fieldValidationFor({}, attempt.task.direction);
    return { job: await kube.create<Job>(marked, { timeoutMs: CREATE_MS, fieldValidation }) };
  } catch (error) {
    if (!isAlreadyExists(error)) {
      if (!(error instanceof KubeError) || isRetryable(error)) throw error;
      return fromKubeError(addObjectContext(error, wanted), { identity: attempt.identity, effect: 'None' });
    }
  }
  const found = await kube.get<Job>(keyOfJob(wanted), { signal });
  if (found === undefined) {
    return {
      kind: 'retry',
      reason: 'Conflict',
      message: `${shown} existed but has just been deleted`,
      round: 'Unclear',
    };
  }
  return adoptJob(found, attempt);
}

function adoptJob(found: Job, attempt: Attempt): { job: Job } | Ended {
  if (found.metadata.annotations?.[ANNOTATIONS.key] === attempt.key) return { job: found };
  return refuseAction(
    'NotOurs',
    `${describeJob(found)} already exists and was not created by this action; delete or rename it`,
  );
}

/** The Job is gone, but its work continues until its pods have stopped. */
async function handleDeletedJob(job: Job, attempt: Attempt, ttlSeconds: number | undefined): Promise<Ended> {
  const pods = await waitForPodsOfDeletedJob(job, attempt, {
    cause: { kind: 'disappeared' },
    isGone: true,
    signal: attempt.signal,
  });
  if (pods.kind === 'waiting') {
    if (mustStopEffect(attempt.signal)) return stopJob(job, attempt, ttlSeconds);
    return { kind: 'interrupted', outputs: jobOutputs(job), effect: 'Unknown' };
  }
  const after = pods.kind === 'quiet' ? '' : `; ${pods.message}`;
  return {
    kind: 'failed',
    reason: 'JobDisappeared',
    message: `${describeJob(job)} was deleted before it finished, by another client or by its TTL; its progress is unknown${after}`,
    outputs: withUnconfirmedPods(jobOutputs(job), pods),
    effect: 'Unknown',
  };
}
