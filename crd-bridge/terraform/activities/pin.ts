/**
 * Creates a run's pin: a snapshot of what it must do, read once from the live objects after the run is granted its turn
 * (T5.1).
 */
import { describeProblems } from '../../../api/core/problem.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import type { PinnedTrigger } from '../../../api/terraform/pinned-specs.js';
import type { RunPin } from '../../../api/terraform/run-pin.js';
import type { NotificationTarget } from '../../../api/terraform/schema/notification-target.js';
import type { RunTask } from '../../../api/terraform/schema/run-task.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { workspaceProblems } from '../../../api/terraform/validate/spec-problems.js';
import type { Refused } from '../../../workflows/terraform/contract-activities.js';
import type { PinSummary } from '../../../workflows/terraform/contract-bridge.js';
import { ServerRefused } from '../../../components/terraform/shared/server-requests.js';
import { accountOf, checkAccount } from '../kinds/account.js';
import { checkState, slotOf } from '../kinds/workspace-look.js';
import { msOf } from '../kinds/workspace.js';
import { liveRun, liveWorkspace } from '../start/find-workspace.js';
import { noWorkspace } from '../start/prepare.js';
import { requesterOf } from '../start/requester.js';
import { runStamps } from '../start/run-stamps.js';
import { isEnd } from '../../../api/terraform/run-ends.js';
import { typeOf } from '../status/terms.js';
import { NO_SERVER } from '../types.js';
import type { CachedRun, IacDeps } from '../types.js';
import { summaryOf } from './pin-summary.js';
import { targetsOf, tasksOf } from './pinned-tasks.js';
import type { Offered } from './pinned-tasks.js';
import { sourcesOf } from './remote-data.js';

/** Wraps a refusal as an activity result. */
export const refused = ({ reason, message }: Refusal): Refused => ({ kind: 'refused', reason, message });

/** Pins a run at the request of its verified workflow. */
export async function pinRun(
  deps: IacDeps,
  found: CachedRun | undefined,
): Promise<{ kind: 'pinned'; pin: PinSummary } | Refused> {
  const { server } = deps;
  if (server === undefined) return refused(NO_SERVER);
  const run = found === undefined ? undefined : await liveRun(deps, found);
  if (run === undefined) return refused({ reason: 'RunGone', message: 'the run was deleted' });
  const known = await server.pinOf(run.metadata.uid ?? '');
  if (known !== undefined) return { kind: 'pinned', pin: await summary(deps, known) };
  const refusal = await checkRun(deps, run);
  if (refusal !== undefined) return refused(refusal);
  const { namespace = '' } = run.metadata;
  const { name } = run.spec.workspaceRef;
  const workspace = await liveWorkspace(deps, namespace, name);
  if (workspace === undefined) return refused(noWorkspace(namespace, name));
  const unfit =
    checkWorkspace(deps, workspace, run) ??
    // No turn is granted in this situation, and a grant that is sent by hand must not get a pin either (T9.5).
    checkState(workspace, await slotOf(server, workspace));
  if (unfit !== undefined) return refused(unfit);
  const pin = await makePin(deps, run, workspace);
  if ('reason' in pin) return refused(pin);
  try {
    return { kind: 'pinned', pin: await summary(deps, await server.pin(pin)) };
  } catch (error) {
    // The server would reject the same pin again, for example because it has too many tasks.
    if (error instanceof ServerRefused && NEVER_PINNED.has(error.reason))
      return refused({ reason: 'NotPinned', message: `drover-server rejected the pin: ${error.message}` });
    throw error;
  }
}

/** Rejection reasons for which a retry cannot succeed. */
const NEVER_PINNED: ReadonlySet<string> = new Set(['BadRequest', 'TooLarge', 'UnknownOperation']);

/** Adds the workspace's current status, because resources in doubt may have been resolved since the pin. */
async function summary(deps: IacDeps, pin: RunPin): Promise<PinSummary> {
  const workspace = await liveWorkspace(deps, pin.namespace, pin.workspaceName);
  const { inDoubt = [], drift } = workspace?.status ?? {};
  const knownDrift = drift?.hasDrift === true ? drift.digest : undefined;
  return {
    ...summaryOf(pin),
    ...(inDoubt.length > 0 && { inDoubt: inDoubt.map(({ address }) => address) }),
    ...(knownDrift !== undefined && { knownDrift }),
  };
}

async function checkRun(deps: IacDeps, run: CachedRun): Promise<Refusal | undefined> {
  const { metadata, status } = run;
  if (metadata.deletionTimestamp !== undefined)
    return { reason: 'RunDeleted', message: 'the run is being deleted' };
  if (isEnd(status?.phase)) return { reason: 'RunOver', message: `the run is ${status?.phase}` };
  if (!deps.settings.isVerified || !deps.isAdmitted(metadata.namespace ?? '')) return undefined;
  const stamp = await runStamps(deps.sealer).judge(run);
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
  return checkPlanOnly(spec, run, metadata.name) ?? checkAccount(spec, settings);
}

/** Rejects a run that applies if the workspace is `planOnly`. */
export function checkPlanOnly(
  { planOnly }: Pick<Workspace['spec'], 'planOnly'>,
  { spec }: Pick<CachedRun, 'spec'>,
  workspace: string,
): Refusal | undefined {
  return planOnly === true && typeOf(spec) === 'plan_and_apply'
    ? {
        reason: 'PlanOnly',
        message: `spec.type: is plan_and_apply, but workspace "${workspace}" has planOnly set; use plan_only or drift_check`,
      }
    : undefined;
}

async function makePin(deps: IacDeps, run: CachedRun, workspace: Workspace): Promise<RunPin | Refusal> {
  const { metadata, spec } = run;
  const { uid = '', namespace = '', name, creationTimestamp = '' } = metadata;
  const tasks = tasksOf(workspace.spec, await offered<RunTask>(deps, 'RunTask', namespace));
  if ('reason' in tasks) return tasks;
  const remoteData = await sourcesOf(deps, workspace);
  if ('reason' in remoteData) return remoteData;
  const targets = await offered<NotificationTarget>(deps, 'NotificationTarget', namespace);
  const type = typeOf(spec);
  const { user = '', groups = [] } = requesterOf(deps, run) ?? {};
  const account = accountOf(workspace.spec, deps.settings);
  const { agentPool, executionMode = 'local', workdir = '' } = workspace.spec;
  const { engine = 'terraform', terraformVersion = 'latest' } = workspace.spec;
  const { description } = spec;
  return {
    run: uid,
    workspace: workspace.metadata.uid ?? '',
    namespace,
    runName: name,
    workspaceName: workspace.metadata.name,
    type,
    workdir,
    executionMode,
    isDestroy: spec.isDestroy === true,
    isReconcile: spec.reconcile === true,
    targets: spec.targets ?? [],
    replace: spec.replace ?? [],
    engine: { name: engine, version: terraformVersion },
    ...(agentPool !== undefined && { agentPool }),
    planTimeoutMs: msOf(workspace.spec.planTimeout, '1h'),
    applyTimeoutMs: msOf(workspace.spec.applyTimeout, '24h'),
    killAfterMs: deps.settings.killAfterMs,
    about: {
      requester: user,
      createdAt: new Date(creationTimestamp).toISOString(),
      ...(description !== undefined && { description }),
    },
    // Run tasks do not apply to drift checks (T4.1).
    tasks: type === 'drift_check' ? [] : tasks,
    notifications: targetsOf(workspace.spec, targets),
    specs: {
      workspace: workspace.spec,
      run: spec,
      remoteData,
      requester: { user, groups },
      ...(account !== undefined && { account }),
      triggers: type === 'plan_and_apply' ? triggersOf(deps, workspace) : [],
    },
  };
}

/**
 * Lists objects in the workspace's namespace and the global namespace. Reads live, so that a newly created gate
 * applies.
 */
async function offered<T>(deps: IacDeps, kind: string, namespace: string): Promise<Offered<T>> {
  const { globalNamespace } = deps.settings;
  const list = async (of: string): Promise<T[]> =>
    (await deps.kube.list<T>({ apiVersion: TERRAFORM_API, kind }, { namespace: of })).items;
  const isOwn = globalNamespace === undefined || globalNamespace === namespace;
  return { own: await list(namespace), platform: isOwn ? [] : await list(globalNamespace) };
}

/** Permissions and cycles are checked again when a trigger fires. */
function triggersOf({ caches }: IacDeps, { metadata }: Workspace): PinnedTrigger[] {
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
