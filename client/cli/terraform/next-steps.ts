/** The commands that `explain` suggests for runs and workspaces. */
import type { ViewModel } from '../../../api/core/view-model.js';
import { IAC_ANNOTATIONS } from '../../../api/terraform/annotations.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { KubeError } from '../../../kube/error.js';
import { findCurrentUser } from '../core/current-user.js';
import type { NextSteps, Subject } from '../core/kind-support.js';
import { tfKey } from './objects.js';
import { findRequiredUserAction } from './watch/waits.js';

export async function suggestForTfRun(subject: Subject<TerraformRun>): Promise<NextSteps> {
  const { metadata, spec, status } = subject.object;
  if (status?.phase === 'apply_unknown')
    return { commands: [`tf describe workspace/${spec.workspaceRef.name}`] };
  const commands = findRequiredUserAction(subject.object)?.next ?? [];
  const [, verb] = /^tf (approve|override) /.exec(commands[0] ?? '') ?? [];
  if (verb === undefined) return { commands };
  const refusal = await findRefusal(subject, verb);
  const review = verb === 'approve' ? [`tf show ${metadata.name}`] : [];
  if (refusal === undefined) return { commands: [...review, ...commands] };
  return {
    commands: [...review, `tf watch ${metadata.name} --until-end`],
    notes: [`Another user must ${verb}: ${refusal}.`],
  };
}

/** Returns why the current user's answer would be rejected, as far as the user can read it. */
async function findRefusal(
  { cluster, object }: Subject<TerraformRun>,
  verb: string,
): Promise<string | undefined> {
  const { kube, namespace } = cluster;
  const current = await findCurrentUser(kube);
  if (current === undefined) return undefined;
  const { user, groups } = current;
  const isRequester = object.metadata.annotations?.[IAC_ANNOTATIONS.requestedBy] === user;
  if (verb === 'override') return isRequester ? `${user} requested this run` : undefined;
  const workspace = await kube
    .get<Workspace>(tfKey('Workspace', namespace, object.spec.workspaceRef.name))
    .catch((error: unknown) => {
      if (error instanceof KubeError && error.code === 403) return undefined;
      throw error;
    });
  const { approvers, excludeRequester = false } = workspace?.spec.approval ?? {};
  if (isRequester && excludeRequester) return `${user} requested this run`;
  const isApprover =
    approvers === undefined ||
    approvers.users?.includes(user) === true ||
    groups.some((group) => approvers.groups?.includes(group));
  return isApprover ? undefined : `${user} is not an approver of the workspace`;
}

export function suggestForWorkspace({ metadata: { name }, spec }: Workspace, view: ViewModel): NextSteps {
  const canResolve = view.operations.some(({ id }) => id === 'resolve');
  return {
    commands: [
      ...(canResolve ? [`tf resolve ${name} --reason TEXT`] : []),
      ...(spec.locked === true ? [`tf unlock ${name}`] : []),
    ],
  };
}
