/**
 * Follow-up after a run finishes: notifies the server and updates the workspace's drift and in-doubt status.
 * Idempotent.
 */
import { listOwnVariables } from '../../../api/terraform/kept-variables.js';
import { changeKeyOf } from '../../../api/terraform/operation/result.js';
import { digestOfDrift } from '../../../api/terraform/plans/facts.js';
import type { StoredPlan } from '../../../api/terraform/run-pin.js';
import type { Workspace, WorkspaceStatus } from '../../../api/terraform/schema/workspace.js';
import { setCondition } from '../../core/status/conditions.js';
import { refOf } from '../../core/object-ref.js';
import type { ObjectRef } from '../../../workflows/core/contract.js';
import { findWorkspace } from '../start/find-workspace.js';
import type { CachedRun, IacDeps } from '../types.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import { normalizeRunType } from './run-properties.js';
import { digestOfSource } from '../../../api/terraform/source/notes.js';
import type { IacServer } from '../server.js';

/** The maximum number of drifted addresses in status. */
const MAX_DRIFTED = 50;
const MAX_MESSAGE = 4096;
/** The maximum number of in-doubt resources in status. */
const MAX_DOUBTS = 200;

export async function finalizeEndedRun(deps: IacDeps, run: CachedRun): Promise<void> {
  const { uid = '', namespace = '' } = run.metadata;
  if (!isTerminalRunPhase(run.status?.phase) || deps.server === undefined) return;
  const plan = normalizeRunType(run.spec) === 'drift_check' ? await deps.server.planOf(uid) : undefined;
  const workspace = await findWorkspace(deps, namespace, run.spec.workspaceRef.name);
  const lastFetch = await describeFetch(deps.server, run);
  if (workspace !== undefined) await updateWorkspaceStatus(deps, workspace, run, { plan, lastFetch });
  await deps.server.finish(uid);
}

/** Finalizes a run whose object was deleted, so that the server eventually removes its data (T5.1). */
export async function finalizeDeletedRun(
  { server }: Pick<IacDeps, 'server'>,
  { namespace, name, uid }: ObjectRef,
): Promise<void> {
  const pin = await server?.pinOf(uid);
  // If the name does not match the pin, the uid may belong to a run that is still active.
  if (pin !== undefined && pin.namespace === namespace && pin.runName === name) await server?.finish(uid);
}

/** Readiness compares an action's variables with those of the workspace's own configuration, without fetching it. */
async function describeFetch(
  server: IacServer,
  { metadata, status }: CachedRun,
): Promise<WorkspaceStatus['lastFetch']> {
  const { uid = '' } = metadata;
  const { specs, runName } = (await server.pinOf(uid)) ?? {};
  if (specs === undefined || runName === undefined) return undefined;
  const { git, archive } = specs.workspace.configuration;
  const isOwn =
    specs.run.configuration === undefined && (specs.run.vcs === undefined || specs.isPush === true);
  const variables = isOwn && (git ?? archive) ? (await server.snapshotOf(uid))?.notes?.declared : undefined;
  // A run's own variables or targets may be the cause.
  const isPlain = listOwnVariables(specs).length === 0 && specs.run.targets === undefined;
  const failure = (['InitFailed', 'PlanFailed'] as const).find(
    (reason) => isPlain && reason === status?.reason,
  );
  return (
    variables && {
      run: runName,
      source: digestOfSource(specs.workspace),
      variables,
      ...(failure && { failure }),
    }
  );
}

async function updateWorkspaceStatus(
  deps: IacDeps,
  workspace: Workspace,
  run: CachedRun,
  { plan, lastFetch }: { plan: StoredPlan | undefined; lastFetch: WorkspaceStatus['lastFetch'] },
): Promise<void> {
  const at = deps.now().toISOString();
  await deps.writer.status(deps.caches.workspaces, refOf(workspace), ({ status }) => {
    const next = workspaceStatusAfterRun(status, run, { at, ...(plan !== undefined && { plan }) });
    return lastFetch === undefined ? next : { ...(next ?? status), lastFetch };
  });
}

type EndedRun = Pick<CachedRun, 'metadata' | 'spec' | 'status'>;
/** The current time and, for a drift check, its plan. */
interface EndFacts {
  at: string;
  plan?: StoredPlan;
}

/** Returns a workspace's status after one of its runs has finished, or undefined if nothing changes. Pure. */
export function workspaceStatusAfterRun(
  status: WorkspaceStatus | undefined,
  run: EndedRun,
  facts: EndFacts,
): WorkspaceStatus | undefined {
  const type = normalizeRunType(run.spec);
  const hasTargets = (run.spec.targets ?? run.status?.unacceptedDestroys ?? []).length > 0;
  // A check of some resources can find drift, but says nothing about the others.
  const addsNothing = facts.plan?.plan.hasChanges !== true || status?.drift?.hasDrift === true;
  if (type === 'drift_check') return hasTargets && addsNothing ? undefined : withDrift(status, run, facts);
  const { phase, inDoubt = [] } = run.status ?? {};
  if (phase === 'apply_unknown') return { ...status, inDoubt: mergeInDoubt(status?.inDoubt ?? [], inDoubt) };
  if (type !== 'plan_and_apply' || (phase !== 'applied' && phase !== 'planned_and_finished'))
    return undefined;
  if (hasTargets) return run.spec.reconcile === true ? { ...status, inDoubt: undefined } : undefined;
  const { inDoubt: doubted, drift, ...rest } = status ?? {};
  const keepsDoubt = doubted !== undefined && run.spec.reconcile !== true;
  const next: WorkspaceStatus = { ...rest, ...(keepsDoubt && { inDoubt: doubted }) };
  if (drift === undefined) return next;
  // This run has eliminated any drift that was detected before it started.
  const { checkStatus, lastCheckAt } = drift;
  const cleared = { checkStatus, hasDrift: false, ...(lastCheckAt !== undefined && { lastCheckAt }) };
  return withDriftedCondition({ ...next, drift: cleared }, 'False', {
    reason: 'NoDrift',
    message: 'a run without targets has completed since the last check',
    at: facts.at,
  });
}

type Doubt = NonNullable<WorkspaceStatus['inDoubt']>[number];

/** Resources stay in doubt even if the reconcile run adds more of its own. */
function mergeInDoubt(known: readonly Doubt[], more: readonly Doubt[]): Doubt[] {
  const all = new Map([...more, ...known].map((doubt) => [changeKeyOf(doubt), doubt]));
  return [...all.values()].slice(0, MAX_DOUBTS);
}

function withDrift(
  status: WorkspaceStatus | undefined,
  { status: ended }: EndedRun,
  { at, plan }: EndFacts,
): WorkspaceStatus | undefined {
  const lastCheckAt = ended?.completionTime ?? at;
  // Ignore the result if a more recent check has already been recorded.
  if ((status?.drift?.lastCheckAt ?? '') > lastCheckAt) return undefined;
  const found = ended?.phase === 'success' ? plan?.plan : undefined;
  if (found === undefined) {
    const message = (ended?.message ?? 'the drift check did not succeed').slice(0, MAX_MESSAGE);
    const { hasDrift = false } = status?.drift ?? {};
    const drift = {
      ...status?.drift,
      hasDrift,
      checkStatus: 'failed',
      errorMessage: message,
      lastCheckAt,
    } as const;
    return withDriftedCondition({ ...status, drift }, 'Unknown', { reason: 'CheckFailed', message, at });
  }
  const { driftedCount, drifted: addresses, hasChanges } = found;
  const digest = digestOfDrift(found);
  const total = status?.stateVersion?.resourceCount;
  const drift = {
    ...({ hasDrift: hasChanges, driftCount: driftedCount, checkStatus: 'success', lastCheckAt } as const),
    ...(total !== undefined && { totalResources: total }),
    ...(hasChanges && { digest, resources: addresses.slice(0, MAX_DRIFTED) }),
  };
  return hasChanges
    ? withDriftedCondition({ ...status, drift }, 'True', {
        reason: 'Drift',
        message: `${driftedCount} resources differ from the state`,
        at,
      })
    : withDriftedCondition({ ...status, drift }, 'False', {
        reason: 'NoDrift',
        message: 'the real resources match the state',
        at,
      });
}

const withDriftedCondition = (
  status: WorkspaceStatus,
  value: 'True' | 'False' | 'Unknown',
  { reason, message, at }: { reason: string; message: string; at: string },
): WorkspaceStatus => ({
  ...status,
  conditions: setCondition(status.conditions, { type: 'Drifted', status: value, reason, message }, at),
});
