/** The commands that `describe` and `explain` suggest for runs and workspaces. */
import type { ViewModel } from '../../../api/core/view/model.js';
import { IAC_ANNOTATIONS } from '../../../api/terraform/annotations.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { ignoring, isForbidden } from '../../../kube/error.js';
import { findCurrentUser } from '../core/current-user.js';
import type { NextSteps, Subject } from '../core/kind-support.js';
import { tfKey } from './objects.js';
import { hasTfRunEnded } from './plan-summary.js';
import { findRequiredUserAction } from './watch/waits.js';

export async function suggestForTfRun(subject: Subject<TerraformRun>): Promise<NextSteps> {
  const { metadata, spec, status } = subject.object;
  if (status?.phase === 'apply_unknown')
    return { commands: [`tf describe workspace/${spec.workspaceRef.name}`] };
  const { next: commands = [], requests: [verb] = [] } = findRequiredUserAction(subject.object) ?? {};
  if (verb !== 'approve' && verb !== 'override') return { commands };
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
    .catch(ignoring(isForbidden));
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

/** Suggests commands for the run's current phase. */
export function listRunCommands(run: TerraformRun): string[] {
  const { metadata, spec, status } = run;
  const wait = findRequiredUserAction(run);
  const show = status?.phase === 'apply_pending' ? [`tf show ${metadata.name}`] : [];
  if (wait !== undefined) return [...show, ...wait.next];
  if (!hasTfRunEnded(run)) return [`tf watch ${metadata.name}`, `tf logs ${metadata.name} --follow`];
  switch (status?.phase) {
    case 'apply_unknown':
      return [`tf get runs -w ${spec.workspaceRef.name}`, `tf describe workspace/${spec.workspaceRef.name}`];
    case 'failed':
      return [`tf logs ${metadata.name}`];
    case 'success':
      return [`tf show ${metadata.name}`];
    case 'applied':
      return status.withheldOutputs?.some(({ reason }) => reason === 'TooLarge') === true
        ? [`tf output ${spec.workspaceRef.name}`]
        : [];
    default:
      return [];
  }
}

export function listWorkspaceCommands(workspace: Workspace, runs: readonly TerraformRun[]): string[] {
  const { metadata, spec, status } = workspace;
  if (spec.locked === true) return [`tf unlock ${metadata.name}`];
  const resolve = `tf resolve ${metadata.name} --reason "what was found"`;
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')?.reason;
  if (ready === 'FormerState') return [`tf adopt ${metadata.name}`, resolve];
  if (ready === 'StateWentBack') return [`tf state versions ${metadata.name}`, resolve];
  if (status?.state === 'needs_reconcile') {
    const live = runs.find((run) => run.spec.reconcile === true && !hasTfRunEnded(run));
    const wait = live === undefined ? undefined : findRequiredUserAction(live);
    return [
      ...(wait?.next ?? []),
      ...(live === undefined ? [`tf run ${metadata.name} --reconcile`] : []),
      resolve,
    ];
  }
  const waiting = runs.map(findRequiredUserAction).find((wait) => wait !== undefined);
  if (waiting !== undefined) return waiting.next;
  if (status?.lock?.kind === 'user') return [`tf state unlock ${metadata.name}`];
  return runs.some((run) => !hasTfRunEnded(run)) ? [] : [`tf run ${metadata.name}`];
}
