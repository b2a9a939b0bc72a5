import type { Refusal } from '../../../api/core/refusal.js';
import { accountUser } from '../../../api/core/service-account.js';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { warningEvent } from '../../../api/core/warning.js';
import { isSkipAllRevert } from '../../../api/plan/effects/skip-all.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import { findPlan } from '../start/find-plan.js';
import type { DrDeps } from '../types.js';
import { resolveRequiredAccess } from '../review/required-access.js';
import type { PlanAuthorizer } from '../review/authorizer.js';
import type { Subject } from '../../core/admission/access.js';
import { readRequester } from '../../core/admission/requester.js';

export interface NestedPermissionDeps extends Pick<
  DrDeps,
  'kube' | 'caches' | 'snapshots' | 'settings' | 'isAdmitted' | 'events'
> {
  authority: PlanAuthorizer;
}

/** The result of authorizing the user for whom a nested execution is created. */
export interface NestedPermission {
  /** The annotations that admission would have set if the requester had created the execution. */
  stamps: Record<string, string>;
}

/** Returns the user who requested a plan run, or undefined if admission does not record requesters. */
export const findVerifiedRequester = (
  { settings, isAdmitted }: Pick<NestedPermissionDeps, 'settings' | 'isAdmitted'>,
  { namespace }: Pick<RunIdentity, 'namespace'>,
  { metadata }: DRPlanExecution,
): Subject | undefined =>
  settings.answers.verified && isAdmitted(namespace)
    ? readRequester(metadata.annotations?.[ANNOTATIONS.requester])
    : undefined;

/**
 * Checks that the requester of a run may also run a nested plan, as if they had created the nested execution themselves
 * (S5.58). The bridge creates it and is allowed to do everything, so the API server cannot enforce this.
 *
 * The check is skipped if admission does not record requesters. It is also skipped when a run undoes its own work,
 * which permission to start the run implies.
 */
export async function authorizeNestedExecution(
  deps: NestedPermissionDeps,
  run: RunIdentity,
  parent: DRPlanExecution,
  spec: DRPlanExecutionSpec,
): Promise<NestedPermission | Refusal> {
  const { authority } = deps;
  const { annotations } = parent.metadata;
  const requester = findVerifiedRequester(deps, run, parent);
  if (authority.mode === 'Off' || requester === undefined) return { stamps: {} };
  const stamps = { [ANNOTATIONS.requester]: annotations?.[ANNOTATIONS.requester] ?? '' };
  const plan = await findPlan(deps, run.namespace, spec.planRef);
  const acting = plan && (await resolveRequiredAccess(deps, { metadata: { name: '' }, spec }, plan));
  // The nested execution's own start reports more precisely what is missing.
  if (acting === undefined) return { stamps };
  const permitted = {
    stamps: { ...stamps, [ANNOTATIONS.authorizedAs]: accountUser(run.namespace, acting.account) },
  };
  const isOwnUndo = spec.operationType === 'Revert' && run.operation !== 'Revert';
  if (isOwnUndo) return permitted;
  const refusal =
    (await authority.onPlan(requester, acting.verbs, { namespace: run.namespace, name: spec.planRef })) ??
    (isSkipAllRevert(spec)
      ? await authority.onPlan(requester, ['override'], { namespace: run.namespace, name: spec.planRef })
      : undefined) ??
    (acting.account === undefined
      ? undefined
      : await authority.useAccount(
          requester,
          { namespace: run.namespace, name: acting.account },
          spec.planRef,
        ));
  if (refusal === undefined) return permitted;
  if (authority.mode === 'Enforce') return refusal;
  deps.events.record(parent, {
    type: warningEvent('NotAuthorized'),
    reason: refusal.reason,
    action: spec.operationType,
    message: `would be refused with --authorization=Enforce: ${refusal.message}`,
    key: `${spec.operationType} ${spec.planRef}`,
  });
  return permitted;
}
