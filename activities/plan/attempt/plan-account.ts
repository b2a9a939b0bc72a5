import type { Refusal } from '../../../api/core/refusal.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import { withIdentityCheck } from '../../core/identity.js';
import type { Attempt } from './handler.js';
import { withPolicyGuard } from './policies.js';
import type { AttemptDeps } from './prepare.js';
import { clientForRun, runIdentityName } from './run-identity.js';

export type PlanAccountDeps = Pick<
  AttemptDeps,
  'kube' | 'policies' | 'controllerIdentity' | 'confirmIdentity'
>;

/**
 * Returns the client and the policy of a plan's ServiceAccount, for work outside the actions of a run. No drill fence
 * applies.
 *
 * @param run an identity that the caller has verified
 * @throws KubeError if the policies are unreadable
 */
export async function openPlanAccount(
  run: RunIdentity,
  signal: AbortSignal,
  deps: PlanAccountDeps,
): Promise<Pick<Attempt, 'kube' | 'identity' | 'policy'> | Refusal> {
  const client = clientForRun(run, deps.kube, deps.controllerIdentity);
  if (!client.ok) return { reason: 'NoServiceAccount', message: client.message };
  const policy = await deps.policies.forNamespace(run.plan.namespace);
  const refused = policy.refuseAccount(run.serviceAccountName);
  if (refused !== undefined) return { reason: 'PolicyRefused', message: refused };
  const identity = runIdentityName(run);
  const kube =
    run.serviceAccountName === undefined
      ? client.kube
      : withIdentityCheck(client.kube, identity, { confirm: deps.confirmIdentity, signal });
  return { kube: withPolicyGuard(kube, policy), identity, policy };
}
