/**
 * Creates a run's pin: a snapshot of what it must do, read once from the live objects after the run is granted its turn
 * (T5.1).
 */
import { describeProblems } from '../../../api/core/problem.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import { selectEngineOptions } from '../../../api/terraform/engine/options.js';
import type { PinnedSpecs, PinnedTrigger } from '../../../api/terraform/pinned-specs.js';
import type { RunPin } from '../../../api/terraform/run-pin.js';
import type { NotificationTarget } from '../../../api/terraform/schema/notification-target.js';
import type { RunTask } from '../../../api/terraform/schema/run-task.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { workspaceProblems } from '../../../api/terraform/validate/spec-problems.js';
import { normalizeWorkdir } from '../../../api/terraform/source/workdir.js';
import type { TfRefusedAnswer } from '../../../workflows/terraform/contract/activities.js';
import type { PinSummary } from '../../../workflows/terraform/contract/bridge.js';
import { ServerRefused } from '../../../runtime/terraform/server-requests.js';
import { resolveWorkspaceAccount, checkWorkspaceAccount } from '../kinds/account.js';
import { checkStoredState, fetchWorkspaceSlot } from '../kinds/workspace-sync.js';
import { durationMsOrDefault } from '../kinds/workspace.js';
import { getLiveTfRun, getLiveWorkspace } from '../start/find-workspace.js';
import { workspaceNotFound } from '../start/prepare.js';
import { readVerifiedRequester } from '../start/requester.js';
import { createRunStamps } from '../start/run-stamps.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import { normalizeRunType } from '../status/run-properties.js';
import { NO_SERVER } from '../types.js';
import type { CachedRun, IacDeps } from '../types.js';
import { summarizePin } from './pin-summary.js';
import { selectNotificationTargets, selectRunTasks } from './pinned-tasks.js';
import type { AvailableObjects } from './pinned-tasks.js';
import { resolveRemoteDataSources } from './remote-data.js';
import { readBranchStatus } from '../vcs/branch-status.js';
import { checkStillWanted, isPushRun } from '../vcs/obsolete-runs.js';
import { pinVariables } from '../kept/pin-variables.js';
import { pendingScopeOf, revertScopeOf } from '../triggers/hold.js';
import { readRunOrigin } from './create-run.js';

/** Wraps a refusal as an activity result. */
export const toRefusedResult = ({ reason, message }: Refusal): TfRefusedAnswer => ({
  kind: 'refused',
  reason,
  message,
});

/** Pins a run at the request of its verified workflow. */
export async function pinRun(
  deps: IacDeps,
  found: CachedRun | undefined,
): Promise<{ kind: 'pinned'; pin: PinSummary } | TfRefusedAnswer> {
  const { server } = deps;
  if (server === undefined) return toRefusedResult(NO_SERVER);
  const run = found === undefined ? undefined : await getLiveTfRun(deps, found);
  if (run === undefined) return toRefusedResult({ reason: 'RunGone', message: 'the run was deleted' });
  const existingPin = await server.pinOf(run.metadata.uid ?? '');
  if (existingPin !== undefined) return { kind: 'pinned', pin: await summarizeWithStatus(deps, existingPin) };
  const refusal = await checkRun(deps, run);
  if (refusal !== undefined) return toRefusedResult(refusal);
  const { namespace = '' } = run.metadata;
  const { name } = run.spec.workspaceRef;
  const workspace = await getLiveWorkspace(deps, namespace, name);
  if (workspace === undefined) return toRefusedResult(workspaceNotFound(namespace, name));
  const workspaceRefusal =
    checkStillWanted(deps, run, workspace) ??
    checkWorkspace(deps, workspace, run) ??
    // No turn is granted in this situation, and a grant that is sent by hand must not get a pin either (T9.5).
    checkStoredState(workspace, await fetchWorkspaceSlot(server, workspace));
  if (workspaceRefusal !== undefined) return toRefusedResult(workspaceRefusal);
  const pin = await buildPin(deps, run, workspace);
  if ('reason' in pin) return toRefusedResult(pin);
  const complete = await pinVariables(deps, server, { pin, run, workspace });
  try {
    return { kind: 'pinned', pin: await summarizeWithStatus(deps, await server.pin(complete)) };
  } catch (error) {
    // The server would reject the same pin again, for example because it has too many tasks.
    if (error instanceof ServerRefused && PERMANENT_PIN_REFUSALS.has(error.reason))
      return toRefusedResult({
        reason: 'NotPinned',
        message: `drover-server rejected the pin: ${error.message}`,
      });
    throw error;
  }
}

/** Rejection reasons for which a retry cannot succeed. */
const PERMANENT_PIN_REFUSALS: ReadonlySet<string> = new Set(['BadRequest', 'TooLarge', 'UnknownOperation']);

/** Adds the workspace's current status, because resources in doubt may have been resolved since the pin. */
async function summarizeWithStatus(deps: IacDeps, pin: RunPin): Promise<PinSummary> {
  const workspace = await getLiveWorkspace(deps, pin.namespace, pin.workspaceName);
  const { inDoubt = [], drift } = workspace?.status ?? {};
  const knownDrift = drift?.hasDrift === true ? drift.digest : undefined;
  return {
    ...summarizePin(pin),
    ...(inDoubt.length > 0 && { inDoubt: inDoubt.map(({ address }) => address) }),
    ...(knownDrift !== undefined && { knownDrift }),
  };
}

async function checkRun(deps: IacDeps, run: CachedRun): Promise<Refusal | undefined> {
  const { metadata, status } = run;
  if (metadata.deletionTimestamp !== undefined)
    return { reason: 'RunDeleted', message: 'the run is being deleted' };
  if (isTerminalRunPhase(status?.phase)) return { reason: 'RunOver', message: `the run is ${status?.phase}` };
  const targeted = readRunOrigin(run)?.kind === 'reconcile' ? undefined : checkReconcileTargets(run);
  if (targeted !== undefined) return targeted;
  if (!deps.settings.isVerified || !deps.isAdmitted(metadata.namespace ?? '')) return undefined;
  const stamp = await createRunStamps(deps.sealer).verify(run);
  switch (stamp.kind) {
    case 'admitted':
      return undefined;
    case 'unknownKey':
      throw new Error(
        `the stamp of run ${metadata.name} was signed with key "${stamp.keyId}", which is not in the keyring yet`,
      );
    case 'copy':
    case 'refused':
      return stamp.refusal;
  }
}

function checkWorkspace(
  { settings }: IacDeps,
  { metadata, spec }: Workspace,
  run: CachedRun,
): Refusal | undefined {
  if (metadata.deletionTimestamp !== undefined && run.spec.isDestroy !== true) {
    const message = `workspace "${metadata.name}" is being deleted; only runs with isDestroy are allowed`;
    return { reason: 'WorkspaceDeleted', message };
  }
  const problems = workspaceProblems(spec);
  if (problems.length > 0) return { reason: 'InvalidSpec', message: describeProblems(problems) };
  return checkPlanOnly(spec, run, metadata.name) ?? checkWorkspaceAccount(spec, settings);
}

/** Only Drover knows that some targets cover everything that the lost apply may have changed. */
export const checkReconcileTargets = ({ spec }: Pick<CachedRun, 'spec'>): Refusal | undefined =>
  spec.reconcile === true && spec.targets !== undefined
    ? {
        reason: 'InvalidField',
        message:
          'spec.targets: reconcile requires type plan_and_apply and no targets, because it must cover all resources',
      }
    : undefined;

/** Rejects a run that applies if the workspace is `planOnly`. */
export function checkPlanOnly(
  { planOnly }: Pick<Workspace['spec'], 'planOnly'>,
  { spec }: Pick<CachedRun, 'spec'>,
  workspace: string,
): Refusal | undefined {
  return planOnly === true && normalizeRunType(spec) === 'plan_and_apply'
    ? {
        reason: 'PlanOnly',
        message: `spec.type: is plan_and_apply, but workspace "${workspace}" has planOnly set; use plan_only or drift_check`,
      }
    : undefined;
}

async function buildPin(deps: IacDeps, run: CachedRun, workspace: Workspace): Promise<RunPin | Refusal> {
  const { namespace = '' } = run.metadata;
  const tasks = selectRunTasks(workspace.spec, await listAvailable<RunTask>(deps, 'RunTask', namespace));
  if ('reason' in tasks) return tasks;
  const remoteData = await resolveRemoteDataSources(deps, workspace);
  if ('reason' in remoteData) return remoteData;
  return describeRun(deps, run, workspace, { tasks, remoteData });
}

/**
 * Lets a run send events while it is queued, and so has no pin (T11.4).
 *
 * @returns its targets, or undefined if it has none or must wait for its pin
 */
export async function announceRun(
  deps: IacDeps,
  run: CachedRun,
  workspace: Workspace,
): Promise<PinSummary['notifications'] | undefined> {
  const notice = await describeRun(deps, run, workspace, { tasks: [], remoteData: [] });
  const { notifications } = summarizePin(notice);
  if (notifications.length === 0 || deps.server === undefined) return undefined;
  try {
    await deps.server.announce(notice);
    return notifications;
  } catch (error) {
    // A notification must not keep a run from its queue.
    deps.log.warn({ run: notice.run, err: error }, 'the events of this run start when it has its turn');
    return undefined;
  }
}

async function describeRun(
  deps: IacDeps,
  run: CachedRun,
  workspace: Workspace,
  { tasks, remoteData }: Pick<RunPin, 'tasks'> & Pick<PinnedSpecs, 'remoteData'>,
): Promise<RunPin> {
  const { metadata, spec } = run;
  const { uid = '', namespace = '', name, creationTimestamp = '' } = metadata;
  const targets = await listAvailable<NotificationTarget>(deps, 'NotificationTarget', namespace);
  const type = normalizeRunType(spec);
  const { user = '', groups = [] } = readVerifiedRequester(deps, run) ?? {};
  const account = resolveWorkspaceAccount(workspace.spec, deps.settings);
  const { agentPool, executionMode = 'local' } = workspace.spec;
  const { engine = 'terraform', terraformVersion = 'latest' } = workspace.spec;
  const { description } = spec;
  const options = selectEngineOptions({ workspace: workspace.spec, run: spec });
  return {
    run: uid,
    workspace: workspace.metadata.uid ?? '',
    namespace,
    runName: name,
    workspaceName: workspace.metadata.name,
    type,
    workdir: normalizeWorkdir(workspace.spec.workdir),
    ...(options !== undefined && { options }),
    executionMode,
    isDestroy: spec.isDestroy === true,
    isReconcile: spec.reconcile === true,
    targets: spec.targets ?? [],
    replace: spec.replace ?? [],
    engine: { name: engine, version: terraformVersion },
    ...((pendingScopeOf(run) ?? revertScopeOf(run)) !== undefined && { keepsEngine: true }),
    ...(agentPool !== undefined && { agentPool }),
    planTimeoutMs: durationMsOrDefault(workspace.spec.planTimeout, '1h'),
    applyTimeoutMs: durationMsOrDefault(workspace.spec.applyTimeout, '24h'),
    killAfterMs: deps.settings.killAfterMs,
    about: {
      requester: user,
      createdAt: new Date(creationTimestamp).toISOString(),
      ...(description !== undefined && { description }),
    },
    // Run tasks do not apply to drift checks (T4.1).
    tasks: type === 'drift_check' ? [] : tasks,
    notifications: selectNotificationTargets(workspace.spec, targets),
    specs: {
      workspace: workspace.spec,
      run: spec,
      remoteData,
      requester: { user, groups },
      isPush: isPushRun(run),
      isBranch: readBranchStatus(workspace).commit !== undefined,
      ...(account !== undefined && { account }),
      triggers: type === 'plan_and_apply' ? pinTriggers(deps, workspace) : [],
    },
  };
}

/**
 * Lists objects in the workspace's namespace and the global namespace. Reads live, so that a newly created gate
 * applies.
 */
async function listAvailable<T>(
  deps: IacDeps,
  kind: string,
  namespace: string,
): Promise<AvailableObjects<T>> {
  const { globalNamespace } = deps.settings;
  const list = async (of: string): Promise<T[]> =>
    (await deps.kube.list<T>({ apiVersion: TERRAFORM_API, kind }, { namespace: of })).items;
  const isOwn = globalNamespace === undefined || globalNamespace === namespace;
  return { own: await list(namespace), platform: isOwn ? [] : await list(globalNamespace) };
}

/** Permissions and cycles are checked again when a trigger fires. */
function pinTriggers({ caches }: IacDeps, { metadata }: Workspace): PinnedTrigger[] {
  const { namespace: own = '', name } = metadata;
  return caches.triggers
    .list()
    .filter(
      ({ metadata: { namespace = '' }, spec }) =>
        spec.enabled !== false && spec.source.name === name && (spec.source.namespace ?? namespace) === own,
    )
    .map(({ metadata: { namespace = '', name: trigger, uid = '' }, spec }) => {
      const prefix = namespace === own ? '' : `${namespace}/`;
      return { name: `${prefix}${trigger}`, uid, namespace, target: `${prefix}${spec.target.name}` };
    })
    .toSorted((one, other) => one.name.localeCompare(other.name));
}
