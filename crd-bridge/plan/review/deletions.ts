/** Admission reviews for deletions: objects that are still in use cannot be deleted (S5.37). */
import { setTimeout as sleep } from 'node:timers/promises';
import { isOpenRun } from '../../../api/plan/runs/links.js';
import { errorMessage } from '../../../api/core/errors.js';
import { ANNOTATIONS } from '../../../api/core/group.js';
import type { Warning } from '../../../api/core/warning.js';
import { findOpenSuccessor, isOpenRevert, listOpenReverts } from '../../../api/plan/runs/relations.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { findCondition } from '../../core/status/conditions.js';
import { inspectLockHolder } from '../lock/lock-holder.js';
import type { DrDeps } from '../types.js';
import { listWorkflowRefs } from '../kinds/plan-references.js';
import type { PlanKind } from '../kinds/dr-plan.js';
import type { ReviewLookups } from './lookups.js';
import { allowedResponse, forbiddenResponse, withRetry } from '../../core/admission/review.js';
import type { ReviewedObject, ReviewResponse } from '../../core/admission/review.js';
import { listLockHolders } from '../lock/drill-lock.js';

export interface DeletionDeps {
  dr: Pick<
    DrDeps,
    'kube' | 'caches' | 'runs' | 'cluster' | 'temporal' | 'sealer' | 'settings' | 'log' | 'keepRun'
  >;
  lookups: ReviewLookups;
}

/** Maximum number of plans listed in a rejection. */
const MAX_LISTED_PLANS = 3;

/** Rejects deleting a workflow that a plan in any namespace uses, unless the workflow's namespace is terminating. */
export async function reviewWorkflowDeletion(
  deps: DeletionDeps,
  workflow: ReviewedObject,
): Promise<ReviewResponse> {
  const { name, namespace = '' } = workflow.metadata;
  const uses = (plan: DRPlan): boolean =>
    listWorkflowRefs(plan).some((ref) => ref.name === name && ref.namespace === namespace);
  const candidates = deps.dr.caches.plans
    .list()
    .filter((plan) => plan.metadata.deletionTimestamp === undefined && uses(plan));
  const users: DRPlan[] = [];
  for (const candidate of candidates) {
    if (users.length === MAX_LISTED_PLANS) break;
    const live = await deps.lookups.livePlan(candidate.metadata.namespace ?? '', candidate.metadata.name);
    if (live !== undefined && uses(live)) users.push(live);
  }
  if (users.length === 0 || (await deps.lookups.isTerminating(namespace))) return allowedResponse();
  const named = users.map((plan) => `"${plan.metadata.namespace}/${plan.metadata.name}"`).join(', ');
  const more =
    candidates.length > MAX_LISTED_PLANS ? ` and up to ${candidates.length - MAX_LISTED_PLANS} more` : '';
  return forbiddenResponse({
    reason: 'WorkflowInUse',
    message: `DRWorkflow "${namespace}/${name}" is used by DRPlan ${named}${more}; delete these plans or remove the workflow from them first`,
  });
}

/** Rejects deleting a plan that is running or nested in another plan, unless its namespace is terminating. */
export async function reviewPlanDeletion(
  deps: DeletionDeps & { plans: Pick<PlanKind, 'nestedIn'> },
  object: ReviewedObject,
): Promise<ReviewResponse> {
  const plan = object as unknown as DRPlan;
  const nested = await checkNotNested(deps, object);
  if (nested !== undefined) return nested;
  const [holder] = listLockHolders(plan.status);
  if (holder === undefined) return allowedResponse();
  const state = await inspectLockHolder(deps.dr, plan, holder);
  const { name, namespace = '' } = plan.metadata;
  if (state.kind === 'over' || (await deps.lookups.isTerminating(namespace))) return allowedResponse();
  return forbiddenResponse({
    reason: 'PlanInUse',
    message: `DRPlan "${namespace}/${name}" is in use: ${state.why}; then delete the plan`,
  });
}

/**
 * Rejects deleting an execution that is being continued or reverted, unless its namespace is terminating. The data that the revert
 * restores from would be garbage-collected with it. Any other run that is in effect is copied first.
 */
export async function reviewExecutionDeletion(
  deps: DeletionDeps,
  object: ReviewedObject,
  isDryRun = false,
): Promise<ReviewResponse> {
  const { name, namespace = '', annotations, deletionTimestamp } = object.metadata;
  if (deletionTimestamp !== undefined || annotations?.[ANNOTATIONS.forceDelete] === 'true')
    return allowedResponse();
  const cached = findOpenSuccessor(deps.dr.caches.graph, object as unknown as DRPlanExecution);
  const successor = cached && (await deps.lookups.liveExecution(namespace, cached.metadata.name));
  if (successor !== undefined && isOpenRun(successor) && !(await deps.lookups.isTerminating(namespace)))
    return forbiddenResponse({
      reason: 'ExecutionInUse',
      message: `DRPlanExecution "${namespace}/${name}" is continued by execution "${successor.metadata.name}", which needs its saved data; cancel that execution or wait for it to finish, then delete this one`,
    });
  const candidates = listOpenReverts(deps.dr.caches.graph, object as unknown as DRPlanExecution);
  for (const { metadata } of candidates) {
    const revert = await deps.lookups.liveExecution(namespace, metadata.name);
    if (revert === undefined || !isOpenRevert(revert)) continue;
    if (await deps.lookups.isTerminating(namespace)) return allowedResponse();
    return forbiddenResponse({
      reason: 'ExecutionInUse',
      message: `DRPlanExecution "${namespace}/${name}" is being reverted by execution "${revert.metadata.name}", which needs its saved data; cancel the revert or wait for it to finish, then delete this execution`,
    });
  }
  return keepBeforeDeletion(deps, object, isDryRun);
}

/** Below the webhook's timeout, after which the API server would delete the execution without an answer. */
const KEEP_WAIT_MS = 1_500;

/** A finished run has no finalizer (S5.39), so this is the last moment at which its Secrets can be kept. */
async function keepBeforeDeletion(
  { dr, lookups }: DeletionDeps,
  { metadata: { namespace = '', name, uid } }: ReviewedObject,
  isDryRun: boolean,
): Promise<ReviewResponse> {
  // Any client that reaches the webhook can make up the object in a review.
  const keep = async (): Promise<Warning[] | undefined> => {
    const run = await lookups.liveExecution(namespace, name);
    return run === undefined || run.metadata.uid !== uid || isOpenRun(run)
      ? []
      : dr.keepRun?.(run, { isDryRun });
  };
  const refuse = (cause: string): ReviewResponse =>
    forbiddenResponse({
      reason: 'ExecutionInUse',
      message: `DRPlanExecution "${namespace}/${name}" may be in effect, and what its revert needs is not copied yet: ${cause}; check "drover doctor" and delete it again, or give up its revert with the annotation ${ANNOTATIONS.forceDelete}: "true"`,
    });
  return Promise.race([
    keep().then(allowedResponse, (error: unknown) => refuse(errorMessage(error))),
    sleep(KEEP_WAIT_MS, withRetry(refuse('no worker has finished the copy')), { ref: false }),
  ]);
}

/** Rejects the deletion while other plans nest this one. Plans that are being deleted themselves do not count. */
async function checkNotNested(
  deps: DeletionDeps & { plans: Pick<PlanKind, 'nestedIn'> },
  { metadata: { name, namespace = '' } }: ReviewedObject,
): Promise<ReviewResponse | undefined> {
  const users: string[] = [];
  for (const candidate of deps.plans.nestedIn({ namespace, name })) {
    if (users.length === MAX_LISTED_PLANS) break;
    const live = await deps.lookups.livePlan(namespace, candidate.metadata.name);
    // Plans in a cycle would block each other's deletion, and none of them can run.
    if (live !== undefined && findCondition(live.status?.conditions, 'Ready')?.reason !== 'PlanCycle')
      users.push(live.metadata.name);
  }
  const stillNesting = deps.plans
    .nestedIn({ namespace, name })
    .filter((plan) => users.includes(plan.metadata.name));
  if (stillNesting.length === 0 || (await deps.lookups.isTerminating(namespace))) return undefined;
  const named = stillNesting.map((plan) => `"${plan.metadata.name}"`).join(', ');
  return forbiddenResponse({
    reason: 'PlanInUse',
    message: `DRPlan "${namespace}/${name}" is run by an action of DRPlan ${named}; delete these plans or remove the action from them first`,
  });
}
