/**
 * Checks that a user may create a run and that the workspace can accept it. Used by admission, and by the bridge before
 * it creates a run on a user's behalf (T1.5, T1.7, T14.2).
 */
import type { Refusal } from '../../../api/core/refusal.js';
import { verbsForRun } from '../../../api/terraform/workspace-verbs.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { Subject } from '../../core/admission/access.js';
import { checkPlanOnly, checkReconcileTargets } from '../activities/pin.js';
import { resolveWorkspaceAccount } from '../kinds/account.js';
import { listUnfinishedRuns } from '../kinds/workspace-sync.js';
import { isWaitingForTurn } from '../status/run-properties.js';
import type { IacDeps, RunIndex } from '../types.js';
import type { IacAuthorizer } from './authority.js';

/** The maximum number of waiting runs per workspace (T1.6). */
const MAX_WAITING = 100;

/** The user who wants to create a run, and the run's namespace. */
export interface RunCreator {
  subject: Subject;
  namespace: string;
}

/** Checks the verbs that the run needs. A run that could read the workspace's secrets also needs `update` (T1.7). */
export async function checkRunPermissions(
  authority: IacAuthorizer,
  { subject, namespace }: RunCreator,
  { spec }: Pick<TerraformRun, 'spec'>,
): Promise<Refusal | undefined> {
  const workspace = { namespace, name: spec.workspaceRef.name };
  const refusal = await authority.onWorkspace(subject, verbsForRun(spec), workspace);
  if (refusal !== undefined) return refusal;
  const canReadSecrets =
    spec.configuration !== undefined ||
    spec.vcs !== undefined ||
    spec.logLevel !== undefined ||
    (spec.variables ?? []).some(
      ({ variableType, valueFrom }) =>
        variableType === 'environment' || valueFrom?.secretKeyRef !== undefined,
    );
  if (!canReadSecrets) return undefined;
  const updateRefusal = await authority.onWorkspace(subject, ['update'], workspace);
  return updateRefusal === undefined
    ? undefined
    : {
        ...updateRefusal,
        message: `a run's own configuration, commit, log level, environment variables or variables from Secrets can read the secrets of its workspace: ${updateRefusal.message}`,
      };
}

/** The creator of a run acts as the workspace's ServiceAccount. */
export async function checkAccountAndPoolUse(
  { settings }: Pick<IacDeps, 'settings'>,
  authority: IacAuthorizer,
  { subject, namespace }: RunCreator,
  { spec }: Pick<Workspace, 'spec'>,
): Promise<Refusal | undefined> {
  const account = resolveWorkspaceAccount(spec, settings);
  return (
    (account === undefined ? undefined : await authority.useAccount(subject, { namespace, name: account })) ??
    (spec.agentPool === undefined
      ? undefined
      : await authority.usePool(subject, { namespace, name: spec.agentPool }))
  );
}

/** Returns a refusal if the workspace cannot accept this run now. */
export const checkWorkspaceAcceptsRun = (
  runIndex: RunIndex,
  workspace: Workspace,
  run: Pick<TerraformRun, 'spec'>,
  { isEmergency = false } = {},
): Refusal | undefined =>
  checkReconcileTargets(run) ??
  checkPlanOnly(workspace.spec, run, workspace.metadata.name) ??
  checkDeleted(workspace, run) ??
  (isEmergency ? undefined : checkQueue(runIndex, workspace));

function checkDeleted({ metadata }: Workspace, { spec }: Pick<TerraformRun, 'spec'>): Refusal | undefined {
  if (metadata.deletionTimestamp === undefined || spec.isDestroy === true) return undefined;
  return {
    reason: 'WorkspaceDeleted',
    message: `workspace "${metadata.name}" is being deleted; only runs with isDestroy: true are allowed`,
  };
}

function checkQueue(runIndex: RunIndex, workspace: Workspace): Refusal | undefined {
  const waiting = listUnfinishedRuns(runIndex, workspace).filter(({ status }) =>
    isWaitingForTurn(status),
  ).length;
  return waiting < MAX_WAITING
    ? undefined
    : {
        reason: 'QueueFull',
        message: `workspace "${workspace.metadata.name}" has ${waiting} queued runs and the limit is ${MAX_WAITING}; cancel some or wait`,
      };
}
