import { ANNOTATIONS } from '../../../api/core/group.js';
import { RELEASE_REVISION } from '../../../api/core/release.js';
import { readNesting } from '../../../api/plan/order/nesting.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { RunIdentity, SnapshotRef } from '../../../workflows/plan/contract.js';
import { toRunChain } from '../continuation/chain.js';
import type { ExecutionIdentity } from '../lock/plan-state.js';
import { listContinued } from '../preemption/family.js';
import type { CachedExecution, DrDeps } from '../types.js';
import type { RunWork } from './work.js';
import { listUncleanedDrills } from '../drill/preempt.js';
import { findOtherCluster } from './written-for.js';

/** Builds the identity of a run that is about to start. The seal is added together with the input. */
export function buildRunIdentity(
  { caches, cluster, isAdmitted, settings }: Pick<DrDeps, 'caches' | 'cluster' | 'isAdmitted' | 'settings'>,
  {
    execution,
    plan,
    identity,
    account,
    work,
    snapshot,
    journal,
  }: {
    execution: CachedExecution;
    plan: DRPlan;
    identity: ExecutionIdentity;
    account: string | undefined;
    work: RunWork;
    snapshot: SnapshotRef;
    journal?: RunIdentity['journal'];
  },
): RunIdentity {
  const { annotations } = execution.metadata;
  const { namespace, name, uid, operation } = identity;
  const requester = findRequester({ settings, isAdmitted }, execution);
  const nesting = readNesting(annotations?.[ANNOTATIONS.nestedIn]);
  const supersedes = listContinued(caches, execution);
  const drills = work.fence === undefined ? listUncleanedDrills(plan, caches) : [];
  // A fenced drill cannot reach what serves users, and a revert has its own rule (S10.7).
  const isGuarded = operation === 'Execute' && work.fence === undefined;
  const writtenFor = isGuarded ? findOtherCluster({ caches, cluster }, execution, plan) : undefined;
  return {
    cluster,
    namespace,
    name,
    uid,
    plan: {
      name: plan.metadata.name,
      namespace: plan.metadata.namespace ?? namespace,
      uid: plan.metadata.uid ?? '',
    },
    operation,
    ...modeOf(execution),
    // The revert of a fenced drill stays inside the fence, regardless of its own spec.
    ...(work.fence === undefined
      ? { runMode: execution.spec.runMode ?? 'Planned' }
      : { runMode: 'Drill', fence: work.fence }),
    ...(requester !== undefined && { requestedBy: requester }),
    ...(execution.spec.accept !== undefined && { accept: execution.spec.accept }),
    ...(writtenFor !== undefined && { writtenFor }),
    ...(account !== undefined && { serviceAccountName: account }),
    ...(work.continuation !== undefined && { chain: toRunChain(work.continuation.chain) }),
    ...(work.target !== undefined && { target: work.target }),
    revision: RELEASE_REVISION,
    ...(journal !== undefined && { journal }),
    ...(nesting !== undefined && { nesting }),
    ...(supersedes.length > 0 && { supersedes }),
    ...(drills.length > 0 && { drills }),
    snapshot,
  };
}

/** Without admission, the annotation could be forged. */
export const findRequester = (
  { settings, isAdmitted }: Pick<DrDeps, 'isAdmitted' | 'settings'>,
  { metadata: { namespace = 'default', annotations } }: DRPlanExecution,
): string | undefined =>
  settings.answers.verified && isAdmitted(namespace) ? annotations?.[ANNOTATIONS.requestedBy] : undefined;

/** A Revert always uses mode Rollback, regardless of its spec. */
function modeOf({ spec }: DRPlanExecution): Pick<RunIdentity, 'mode'> {
  if (spec.operationType === 'Revert') return { mode: 'Rollback' };
  return spec.mode === undefined ? {} : { mode: spec.mode };
}
