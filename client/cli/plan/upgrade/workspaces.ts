/** Finds the Terraform objects whose settings an earlier release would ignore. */
import { TERRAFORM_API } from '../../../../api/terraform/annotations.js';
import type { NotificationTarget } from '../../../../api/terraform/schema/notification-target.js';
import type { RunTask } from '../../../../api/terraform/schema/run-task.js';
import type { Workspace } from '../../../../api/terraform/schema/workspace.js';
import type { KubeClient } from '../../../../kube/client.js';
import { listIfServed } from './list-if-served.js';

/** The ID of this change in the changelog, and the first release that includes it. */
export const WORKSPACES_CHANGE = { id: 'workspaces', since: '0.3.0' } as const;

export async function listWorkspaceFeaturesInUse(kube: Pick<KubeClient, 'list'>): Promise<string[]> {
  const find = async <T extends Workspace | RunTask | NotificationTarget>(
    kind: string,
    featuresOf: (spec: T['spec']) => Record<string, boolean>,
  ): Promise<string[]> =>
    (await listIfServed<T>(kube, { apiVersion: TERRAFORM_API, kind })).flatMap(({ metadata, spec }) =>
      Object.entries(featuresOf(spec)).flatMap(([feature, isUsed]) =>
        isUsed ? `${kind} ${metadata.namespace}/${metadata.name} has ${feature}` : [],
      ),
    );
  const found = await Promise.all([
    find<Workspace>('Workspace', ({ maxAutoDestroy, configuration, vcs }) => ({
      maxAutoDestroy: maxAutoDestroy !== undefined,
      'configuration.generated': configuration.generated !== undefined,
      'vcs.supersede': vcs?.supersede === true,
      'vcs.requiredCheck': vcs?.requiredCheck === true,
    })),
    find<RunTask>('RunTask', ({ payloadFormat }) => ({ payloadFormat: payloadFormat === 'iac_platform' })),
    find<NotificationTarget>('NotificationTarget', ({ notificationType: type }) => ({
      [`the type ${type}`]: type === 'slack' || type === 'email',
    })),
  ]);
  return found.flat();
}

export const VARIABLES_CHANGE = { id: 'variables', since: '0.4.0' } as const;

export const listWorkspacesWithKeptVariables = async (kube: Pick<KubeClient, 'list'>): Promise<string[]> =>
  (await listIfServed<Workspace>(kube, { apiVersion: TERRAFORM_API, kind: 'Workspace' }))
    .filter(({ status }) => status?.keptVariables !== undefined)
    .map(({ metadata }) => `Workspace ${metadata.namespace}/${metadata.name} keeps variables`);
