/** Passes secrets to a script in a Secret that its Job owns, so that no pod spec has them (S11.7). */
import { ANNOTATIONS, EXCLUDED_FROM_BACKUP, GROUP } from '../../../../api/core/group.js';
import type { SecretRedactor } from '../../../../api/core/redact.js';
import { createSecretRedactor } from '../../../../api/core/redact.js';
import { redactQuotedOutput } from '../../../../api/core/quoted-output.js';
import { renderString } from '../../../../api/plan/template/render.js';
import { listSecretVariables } from '../../../../api/plan/template/secret-uses.js';
import { isAlreadyExists } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { PermanentFailure } from '../../../core/attempt-failure.js';
import { A_POD } from '../../../core/secrets.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { throwIfRefused } from '../../attempt/policies.js';
import { readActionSecrets } from '../../secrets/action-secrets.js';
import { findActionJobs } from './job-find.js';
import { keyOfJob } from './job-state.js';
import type { Job } from './job-state.js';

/** The variables that have secrets, with their values. Empty for most Jobs. */
export type SecretVariables = Record<string, string>;

type ScriptSecrets = { variables: SecretVariables } & Omit<SecretRedactor, 'add'>;

/** @throws RenderError, KubeError */
export async function readSecretVariables(attempt: Attempt): Promise<ScriptSecrets | PermanentFailure> {
  const { env = {} } = attempt.action.job?.script ?? {};
  const secrets = createSecretRedactor();
  const scope = await readActionSecrets(env, A_POD, attempt, secrets);
  if ('kind' in scope) return scope;
  const entries = listSecretVariables(attempt.action).map(
    (name) => [name, renderString(env[name] ?? '', scope)] as const,
  );
  return { variables: Object.fromEntries(entries), ...secrets };
}

type Work = (attempt: Attempt, variables: SecretVariables) => Promise<AttemptResult>;

/** On a Job: a keyed digest of the variables that it was created with. */
const DIGEST_ANNOTATION = `${GROUP}/script-secrets`;

const hide = (): string =>
  "the details are hidden, because the script's secrets have changed or cannot be read; use kubectl to read its Job";
const HIDDEN: ScriptSecrets = { variables: {}, redact: hide, redactParts: hide };

/** Messages quote the script's log and termination message, so they are redacted. */
export async function withScriptSecrets(
  attempt: Attempt,
  method: 'run' | 'settle',
  work: Work,
): Promise<AttemptResult> {
  const hasVariables = listSecretVariables(attempt.action).length > 0;
  if (!hasVariables && attempt.action.secrets === undefined) return work(attempt, {});
  const job = await findEarlierJob(attempt, method);
  if (method === 'run' && job === undefined) {
    const read = await readSecretVariables(attempt);
    return 'kind' in read ? read : runRedacted(attempt, read, work);
  }
  // A Job that exists must be followed or stopped, even if its secrets have changed or are gone.
  const read = await readSecretVariables(attempt).catch(() => undefined);
  if (read === undefined || 'kind' in read) return runRedacted(attempt, HIDDEN, work);
  const digest = job?.metadata.annotations?.[DIGEST_ANNOTATION] ?? '';
  const isCurrent =
    job === undefined || !hasVariables || listDigests(job, read.variables, attempt).includes(digest);
  // The worker may have been lost before it created the Job's Secret.
  return runRedacted(attempt, isCurrent ? read : { ...HIDDEN, variables: read.variables }, work);
}

async function findEarlierJob(attempt: Attempt, method: 'run' | 'settle'): Promise<Job | undefined> {
  if (method === 'run' && !attempt.isRepeated && attempt.task.resume === undefined) return undefined;
  const jobs = await findActionJobs(attempt, attempt.task.direction);
  return method === 'settle'
    ? jobs.at(-1)
    : jobs.find(({ metadata }) => metadata.annotations?.[ANNOTATIONS.key] === attempt.key);
}

/** Returns one digest for each seal key, newest first. */
const listDigests = ({ metadata }: Job, variables: SecretVariables, { stores }: Attempt): string[] =>
  stores?.records.digits({ script: metadata.annotations?.[ANNOTATIONS.key], variables }) ?? [];

/** Lets a later attempt verify that the values which it would redact are those that the script has. */
export function withSecretDigest(job: Job, variables: SecretVariables, attempt: Attempt): Job {
  const [digest] = Object.keys(variables).length === 0 ? [] : listDigests(job, variables, attempt);
  if (digest === undefined) return job;
  const annotations = { ...job.metadata.annotations, [DIGEST_ANNOTATION]: digest };
  return { ...job, metadata: { ...job.metadata, annotations } };
}

async function runRedacted(
  attempt: Attempt,
  { variables, redact, redactParts }: ScriptSecrets,
  work: Work,
): Promise<AttemptResult> {
  const result = await work(
    {
      ...attempt,
      redactScript: redactParts,
      reportProgress: (message) => attempt.reportProgress(redact(message)),
    },
    variables,
  );
  const clean =
    result.message === undefined
      ? result
      : { ...result, message: redactQuotedOutput(redact(result.message), redactParts) };
  if (clean.kind !== 'succeeded' || clean.source === undefined) return clean;
  const { source, ...succeeded } = clean;
  return redact === HIDDEN.redact ? succeeded : { ...succeeded, source: { ...source, redact } };
}

/**
 * Checks that a Job can get its Secret, before the Job is created. A pod would read any Secret of that name, and the
 * plan's account need not be allowed to read its owner.
 *
 * @throws KubeError
 */
export async function checkScriptSecret(
  job: Job,
  variables: SecretVariables,
  attempt: Attempt,
): Promise<PermanentFailure | undefined> {
  if ((await createScriptSecret(job, variables, attempt)) !== 'exists') return undefined;
  const key = keyOfJob(job);
  if ((await attempt.kube.get(key, { signal: attempt.signal })) !== undefined) return undefined;
  return refuseAction(
    'NotOurs',
    `Secret ${key.namespace}/${key.name} already exists without this action's Job, so the script would get its values; delete it`,
  );
}

/**
 * Before the Job exists this is a dry run, so that a missing permission leaves no pod waiting.
 *
 * @throws KubeError
 */
export async function createScriptSecret(
  { metadata: { name, namespace, uid } }: KubeObject,
  variables: SecretVariables,
  { kube, policy }: Attempt,
): Promise<'exists' | undefined> {
  if (Object.keys(variables).length === 0) return undefined;
  const ownerReferences = uid === undefined ? [] : [{ apiVersion: 'batch/v1', kind: 'Job', name, uid }];
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, namespace, labels: EXCLUDED_FROM_BACKUP, ownerReferences },
    immutable: true,
    stringData: variables,
  };
  throwIfRefused(policy.refuseObject(secret, 'Create'));
  try {
    // A cancel does not abort this request, so that the caller goes on to stop the Job.
    await kube.create(secret, { dryRun: uid === undefined });
    return undefined;
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    return 'exists';
  }
}
