/** Finds the user of a script that names none. OpenShift admits only the UID range of the namespace (S11.7). */
import type { ScriptUser } from '../../../../api/plan/actions/job-script.js';
import { isForbidden, isKindNotFound } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Attempt } from '../../attempt/handler.js';

/** For example `1000680000/10000`. */
const UID_RANGE = 'openshift.io/sa.scc.uid-range';

/**
 * Undefined if the default user will do.
 *
 * @throws KubeError
 */
export async function findScriptUser(name: string, attempt: Attempt): Promise<ScriptUser | undefined> {
  const { action, kube, management, signal } = attempt;
  if (action.job?.script === undefined || action.job.script.runAsUser !== undefined) return undefined;
  try {
    // On a target cluster, the worker has no identity of its own.
    const reader = action.target === undefined ? management : kube;
    const namespace = await reader.get<KubeObject>({ apiVersion: 'v1', kind: 'Namespace', name }, { signal });
    const [first] = /^\d+/.exec(namespace?.metadata.annotations?.[UID_RANGE] ?? '') ?? [];
    return first === undefined ? undefined : { runAsUser: Number(first) };
  } catch (error) {
    if (!isForbidden(error)) throw error;
  }
  try {
    await kube.resolve('security.openshift.io/v1', 'SecurityContextConstraints', { signal });
    // Its admission assigns a user.
    return {};
  } catch (error) {
    if (isKindNotFound(error) || isForbidden(error)) return undefined;
    throw error;
  }
}
