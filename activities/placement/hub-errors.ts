/** Classifies the hub's errors that a retry cannot change (P11.5). */
import { KubeError, isNotFound } from '../../kube/error.js';

/** Whether an object could not be created because its namespace does not exist. */
export const isMissingNamespace = (error: unknown): error is KubeError =>
  isNotFound(error) && error.details?.kind === 'namespaces';

/** Returns undefined for an error that Temporal should retry. */
export function toHubRefusal(
  error: unknown,
): { kind: 'Forbidden' | 'Rejected'; message: string } | undefined {
  if (!(error instanceof KubeError)) return undefined;
  const { code, message } = error;
  if (code === 401 || code === 403) return { kind: 'Forbidden', message };
  return code === 400 || code === 422 || isMissingNamespace(error)
    ? { kind: 'Rejected', message }
    : undefined;
}
