import type { Refusal } from '../../../api/core/refusal.js';
import type { WorkspaceSpec } from '../../../api/terraform/schema/workspace.js';
import type { IacSettings } from '../types.js';

/** The account that reads for a workspace; undefined: the worker itself, where the installation allows that. */
export const accountOf = (
  { serviceAccountName }: Pick<WorkspaceSpec, 'serviceAccountName'>,
  { defaultServiceAccount }: IacSettings,
): string | undefined => serviceAccountName ?? defaultServiceAccount;

/** A workspace must say whom it acts as, or the settings must (semantics S1.5). */
export function checkAccount(
  spec: Pick<WorkspaceSpec, 'serviceAccountName'>,
  settings: IacSettings,
): Refusal | undefined {
  if (accountOf(spec, settings) !== undefined || settings.controllerIdentity) return undefined;
  return {
    reason: 'NoServiceAccount',
    message:
      'spec.serviceAccountName: is missing; it names the account that reads configuration and variables (or set --default-service-account of the bridge)',
  };
}
