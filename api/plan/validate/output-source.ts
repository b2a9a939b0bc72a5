/** Keeps the contents of Secrets out of outputs, which anyone who can view a run can read (S8.4). */
import { error } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';

interface Typed {
  apiVersion?: unknown;
  kind?: unknown;
}

export const SECRET_SOURCE_MESSAGE =
  'a Secret cannot be the source of outputs, because anyone who can view a run can read them; use http.auth, http.tls or headersFrom, or mount the Secret into a Job';

/** Whether an action would compute outputs from a Secret. */
export const readsSecretIntoOutputs = (
  { outputs }: { outputs?: unknown },
  objects: readonly Typed[],
): boolean =>
  outputs !== undefined &&
  objects.some(({ apiVersion, kind }) => kind === 'Secret' && !String(apiVersion).includes('/'));

export const checkOutputSource = (
  step: { outputs?: unknown },
  objects: readonly Typed[],
  path: string,
): Problem[] =>
  readsSecretIntoOutputs(step, objects) ? [error(path, 'SecretRefused', SECRET_SOURCE_MESSAGE)] : [];
