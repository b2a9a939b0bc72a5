import { isAccountName } from '../../../api/core/service-account.js';
import type { DRPlanSpec } from '../../../api/plan/types.js';
import { rejectStart } from '../../../api/plan/runs/start-rejected.js';
import type { DrSettings } from '../types.js';

/**
 * Returns the service account that a run uses, or undefined for the controller's own identity. A revert uses the
 * account that ran its target, because the current plan may specify another account with different permissions.
 *
 * An empty or invalid name is rejected. It never falls back to the default account or the controller.
 *
 * @throws StartRejectedError if no valid identity is configured
 */
export function resolvePlanServiceAccount(
  plan: { name: string; spec: Pick<DRPlanSpec, 'serviceAccountName'> },
  settings: Pick<DrSettings, 'defaultServiceAccount' | 'controllerIdentity'>,
  /** For a Revert, the plan spec that its target ran with. */
  undone?: Pick<DRPlanSpec, 'serviceAccountName'>,
): string | undefined {
  const account =
    undone?.serviceAccountName ?? plan.spec.serviceAccountName ?? settings.defaultServiceAccount;
  if (account !== undefined) {
    return isAccountName(account)
      ? account
      : rejectStart('InvalidServiceAccount', invalidAccountMessage(plan.name, account));
  }
  if (settings.controllerIdentity) return undefined;
  return rejectStart('NoServiceAccount', noServiceAccountMessage(plan.name));
}

const invalidAccountMessage = (plan: string, account: string): string =>
  `plan "${plan}" specifies service account ${JSON.stringify(account.slice(0, 260))}, which is not a valid name; correct spec.serviceAccountName, or omit it to use the installation's default`;

export const noServiceAccountMessage = (plan: string): string =>
  `plan "${plan}" specifies no service account to run as; set spec.serviceAccountName, or start the bridge with --default-service-account NAME or --controller-identity`;
