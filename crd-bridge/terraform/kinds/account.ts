import type { Refusal } from '../../../api/core/refusal.js';
import type { WorkspaceSpec } from '../../../api/terraform/schema/workspace.js';
import type { IacSettings } from '../types.js';

/**
 * Returns the ServiceAccount used to read a workspace's inputs. Undefined means the worker's own identity, if the
 * installation allows it.
 */
export const resolveWorkspaceAccount = (
  { serviceAccountName }: Pick<WorkspaceSpec, 'serviceAccountName'>,
  { defaultServiceAccount }: IacSettings,
): string | undefined => serviceAccountName ?? defaultServiceAccount;

/** Either the workspace or the bridge's settings must name a ServiceAccount (semantics S1.5). */
export function checkWorkspaceAccount(
  spec: Pick<WorkspaceSpec, 'serviceAccountName'>,
  settings: IacSettings,
): Refusal | undefined {
  if (resolveWorkspaceAccount(spec, settings) !== undefined || settings.controllerIdentity) return undefined;
  return {
    reason: 'NoServiceAccount',
    message:
      'spec.serviceAccountName: is missing; set it to the ServiceAccount that reads the configuration and variables, or start the bridge with --default-service-account',
  };
}
