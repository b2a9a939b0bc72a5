/** Decides what stands between a plan and its permit (T6.5, T6.6). */
import type { Refusal } from '../../../api/core/refusal.js';
import { findInDoubtCreations } from '../../../api/terraform/plans/facts.js';
import type { RunPin, StoredPlan } from '../../../api/terraform/run-pin.js';
import { detectStateRegression } from '../kinds/workspace-sync.js';
import type { IacServer } from '../server.js';
import { getLiveTfRun, getLiveWorkspace } from '../start/find-workspace.js';
import { NO_SERVER, type CachedRun, type IacDeps } from '../types.js';
import { listRemovedCommitAcks } from '../vcs/removed-commit.js';
import {
  findChangedWorkspaceFields,
  listRequiredAcks,
  WORKSPACE_LOCKED,
  type PendingPlan,
} from './approvals.js';
import { listChangeAcks } from './change-acks.js';
import { listEmptyStateAcks } from './empty-state.js';
import { canAutoApply } from './pin-summary.js';
import { listKeptVariableAcks } from '../kept/acks.js';
import { readRunOrigin } from './create-run.js';

/**
 * Never permit a plan when the store has an older state than was last observed, because it would repeat completed work
 * (T9.5). In a locked workspace, the apply would be refused and the plan lost.
 */
export async function checkCanApply(
  deps: IacDeps,
  server: IacServer,
  pin: RunPin,
): Promise<Refusal | undefined> {
  const workspace = await getLiveWorkspace(deps, pin.namespace, pin.workspaceName);
  if (workspace === undefined || workspace.metadata.uid !== pin.workspace) return undefined;
  const slot = await server.slot(pin.workspace);
  // The server learns of an unlock a moment later than the API server, so the activity is retried.
  if (slot.locked !== undefined && workspace.spec.locked !== true)
    throw new Error('drover-server does not know yet that the workspace is unlocked');
  return (
    detectStateRegression(workspace.status, slot) ??
    (workspace.spec.locked === true ? WORKSPACE_LOCKED : undefined)
  );
}

/**
 * Loads a run's plan and the acknowledgments that an approval must include.
 *
 * @param of.inDoubt the addresses that the run knows to be in doubt; those in the workspace's current status always
 *   count too
 */
export async function loadPendingPlan(
  deps: Pick<IacDeps, 'kube' | 'server'>,
  pin: RunPin | undefined,
  {
    made: storedPlan,
    phase,
    inDoubt,
  }: { made: StoredPlan | undefined; phase: string; inDoubt: readonly string[] },
): Promise<PendingPlan> {
  const pinned = pin?.specs?.workspace;
  const now = pin === undefined ? undefined : await getLiveWorkspace(deps, pin.namespace, pin.workspaceName);
  const isSame = now !== undefined && now.metadata.uid === pin?.workspace;
  const changed = pinned === undefined || !isSame ? ['uid'] : findChangedWorkspaceFields(pinned, now.spec);
  const doubted = (now?.status?.inDoubt ?? []).map(({ address }) => address);
  const created = storedPlan === undefined ? [] : findInDoubtCreations(storedPlan.plan, doubted);
  const snapshot = pin && (await deps.server?.snapshotOf(pin.run));
  return {
    phase,
    planDigest: storedPlan?.planDigest ?? '',
    approval: pinned?.approval,
    requester: pin?.about?.requester ?? '',
    acks: [
      ...listRequiredAcks({ changed, inDoubt: [...new Set([...inDoubt, ...created])] }),
      ...listRemovedCommitAcks(pin, now, snapshot),
      ...(await listEmptyStateAcks(deps.server, pin, storedPlan, snapshot?.notes?.stateFile)),
      ...(storedPlan === undefined
        ? []
        : listChangeAcks(storedPlan.plan, [pinned, now?.spec], snapshot?.notes)),
      ...(pin && storedPlan ? listKeptVariableAcks(pin, storedPlan.plan, snapshot?.notes) : []),
    ],
  };
}

/** Issues the apply permit for a workspace with autoApply (T6.6). */
export async function autoPermitApply(
  deps: IacDeps,
  run: CachedRun | undefined,
  { inDoubtCreated }: { inDoubtCreated: readonly string[] },
): Promise<{ kind: 'permitted' } | { kind: 'waits'; reason: string; message: string }> {
  const waits = ({ reason, message }: Refusal) => ({ kind: 'waits', reason, message }) as const;
  const { server } = deps;
  if (server === undefined) return waits(NO_SERVER);
  const live = run === undefined ? undefined : await getLiveTfRun(deps, run);
  if (live === undefined || live.metadata.deletionTimestamp !== undefined)
    return waits({ reason: 'RunGone', message: 'the run was deleted' });
  const { uid = '' } = live.metadata;
  const pin = await server.pinOf(uid);
  const storedPlan = await server.planOf(uid);
  if (pin === undefined || storedPlan === undefined)
    return waits({ reason: 'NotStored', message: 'the run has no plan' });
  if (!canAutoApply(pin))
    return waits({ reason: 'ApprovalPending', message: 'the plan is waiting for approval' });
  const { acks } = await loadPendingPlan(deps, pin, {
    made: storedPlan,
    phase: 'apply_pending',
    inDoubt: inDoubtCreated,
  });
  const obstacle = await checkCanApply(deps, server, pin);
  if (obstacle !== undefined) return waits(obstacle);
  const [ack] = acks;
  if (ack !== undefined) return waits({ reason: 'Acknowledge', message: ack.why });
  const cause = await findApprovalCause(server, live, pin, storedPlan);
  if (cause !== undefined) return waits({ reason: 'ApprovalPending', message: cause });
  const { planDigest } = storedPlan;
  const granted = await server.permit(uid, { planDigest, answers: [] });
  return granted.planDigest === planDigest
    ? { kind: 'permitted' }
    : waits({ reason: 'PlanDigestMismatch', message: 'a different plan of this run was already permitted' });
}

/** Returns why a plan needs an ordinary approval despite autoApply (T14.6, T14.7). */
async function findApprovalCause(
  server: IacServer,
  run: CachedRun,
  pin: RunPin,
  { plan }: StoredPlan,
): Promise<string | undefined> {
  const origin = readRunOrigin(run);
  if (origin?.kind === 'trigger' && origin.followsDestroy === true && plan.add > 0) {
    const { state } = await server.slot(pin.workspace);
    if ((state?.resourceCount ?? 0) === 0)
      return 'a destroy has triggered the run, which would build an empty workspace';
  }
  if (pin.specs?.isEmergency !== true || plan.destroy === 0) return undefined;
  return (await server.snapshotOf(pin.run))?.notes?.fromLastApply === undefined
    ? undefined
    : 'the plan destroys resources, and uses the configuration of the last apply because the git host is silent';
}
