/** Run and workspace fixtures for the CLI tests. */
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../../api/terraform/schema/workspace.js';

export const DIGEST = '0123456789abcdef'.repeat(4);

/** Builds a run of workspace `network`. */
export const runOf = (
  status: NonNullable<TerraformRun['status']> = {},
  spec: Partial<TerraformRun['spec']> = {},
): TerraformRun => ({
  apiVersion: 'iac.drover.dev/v1alpha1',
  kind: 'TerraformRun',
  metadata: {
    name: 'network-1',
    namespace: 'shop',
    uid: 'uid-1',
    creationTimestamp: '2026-11-30T10:00:00Z',
  },
  spec: { workspaceRef: { name: 'network' }, ...spec },
  status,
});

/** Builds workspace `network`. */
export const workspaceOf = (
  status: NonNullable<Workspace['status']> = {},
  spec: Partial<Workspace['spec']> = {},
): Workspace => ({
  apiVersion: 'iac.drover.dev/v1alpha1',
  kind: 'Workspace',
  metadata: { name: 'network', namespace: 'shop', creationTimestamp: '2026-11-30T09:00:00Z' },
  spec: { configuration: { files: { 'main.tf': '' } }, ...spec },
  status,
});

export const conditionIs = (
  type: string,
  status: 'True' | 'False',
  reason: string,
  message: string,
): NonNullable<NonNullable<TerraformRun['status']>['conditions']>[number] => ({
  type,
  status,
  reason,
  message,
  lastTransitionTime: '2026-11-30T10:00:00Z',
});
