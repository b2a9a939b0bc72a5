/** Determines the identity that a run's actions use. */
import { accountUser, isAccountName, isNamespaceName } from '../../../api/core/service-account.js';
import type { KubeClient } from '../../../kube/client.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';

export type RunClientResult = { ok: true; kube: KubeClient } | { ok: false; message: string };

/**
 * Returns a client that impersonates the plan's service account. Fails closed: without a service account, an action
 * runs as the controller only if the installation allows it, and a blank name is always rejected.
 */
export function clientForRun(
  run: RunIdentity,
  management: KubeClient,
  controllerIdentity: boolean,
): RunClientResult {
  const account = run.serviceAccountName;
  if (account === undefined) {
    if (controllerIdentity) return { ok: true, kube: management };
    return {
      ok: false,
      message: `plan ${run.plan.namespace}/${run.plan.name} does not specify a service account; set spec.serviceAccountName, or start the worker with --controller-identity`,
    };
  }
  if (!isAccountName(account) || !isNamespaceName(run.plan.namespace)) {
    return {
      ok: false,
      message: `plan ${run.plan.namespace}/${run.plan.name} specifies the service account ${JSON.stringify(account)}, which is not a valid name; set spec.serviceAccountName to an account in namespace ${run.plan.namespace}`,
    };
  }
  // No groups are sent, so the API server adds the service account's groups itself. The worker therefore needs no
  // permission to impersonate groups, which would let it become an administrator.
  return { ok: true, kube: management.as({ user: runIdentityName(run) }) };
}

/** The identity of a run's actions, for messages. */
export function runIdentityName(run: RunIdentity): string {
  return run.serviceAccountName === undefined
    ? 'the controller'
    : accountUser(run.plan.namespace, run.serviceAccountName);
}
