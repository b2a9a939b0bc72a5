import { isAccountName } from '../../../api/core/service-account.js';
import type { DRPlanSpec } from '../../../api/plan/types.js';
import { refuse } from './refused.js';
import type { DrSettings } from '../types.js';

/**
 * Returns the service account that a run uses, or undefined for the controller's own identity. A revert uses the
 * account that ran its target, because the current plan may specify another account with different permissions.
 *
 * An empty or invalid name is rejected. It never falls back to the default account or the controller.
 *
 * @throws {@link Refused} if no valid identity is configured
 */
export function accountOf(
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
      : refuse('InvalidServiceAccount', invalidAccount(plan.name, account));
  }
  if (settings.controllerIdentity) return undefined;
  return refuse('NoServiceAccount', noServiceAccount(plan.name));
}

const invalidAccount = (plan: string, account: string): string =>
  `plan "${plan}" specifies service account ${JSON.stringify(account.slice(0, 260))}, which is not a valid name; correct spec.serviceAccountName, or omit it to use the installation's default`;

export const noServiceAccount = (plan: string): string =>
  `plan "${plan}" specifies no service account to run as; set spec.serviceAccountName, or start the bridge with --default-service-account NAME or --controller-identity`;
