/** Admission reviews for executions: the start checks that can already run at creation time. */
import type { Refusal } from '../../../api/core/refusal.js';
import { setTimeout as sleep } from 'node:timers/promises';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { accountUser } from '../../../api/core/service-account.js';
import { needsOverride } from '../../../api/plan/continuation.js';
import { compileRun } from '../../../api/plan/snapshot/compile.js';
import { modeWarnings } from '../../../api/plan/order/mode-warnings.js';
import { warningsOf, errorsOf } from '../../../api/core/problem.js';
import { asWarning } from '../../../api/core/warning.js';
import { takeSnapshot, valuePlanOf } from '../../../api/plan/snapshot/snapshot.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { validateNewExecutionSpec } from '../../../api/plan/validate/index.js';
import { readAttemptsToRevert, warnAboutAttempts } from '../effects/attempts.js';
import { findOwedStopsWait } from '../catch-up/failback-wait.js';
import { compileContinuation } from '../continuation/work.js';
import { checkSiteRole } from '../journal/standby.js';
import { executionStamps } from '../start/admission-stamp.js';
import { executionIdentityOf } from '../start/identity.js';
import { checkRunFitsPayloadLimit } from '../start/fits.js';
import { checkNameReused, checkRequestedAt, checkRestored } from '../start/checks.js';
import { lockHolderLogFields } from '../log-fields.js';
import { inspectLockHolder } from '../lock/lock-holder.js';
import {
  checkPlanPhase,
  nothingToUndo,
  planBusy,
  planInvalid,
  planNotFound,
  usesRecordedSnapshot,
} from '../start/plan-checks.js';
import { findBlockingHolder } from '../lock/plan-state.js';
import {
  checkTargetIsNewest,
  checkTargetNotTerminating,
  checkRevertTarget,
  warnAboutUnobserved,
  isWorthReverting,
} from '../start/revert-target.js';
import { explainMissingSnapshot, findContinuedWork, findTarget } from '../start/work-source.js';
import type { CachedExecution, DrDeps } from '../types.js';
import type { PlanKind } from '../kinds/dr-plan.js';
import { resolveRequiredAccess } from './required-access.js';
import { subjectOf } from '../../core/admission/access.js';
import type { PlanAuthorizer } from './authorizer.js';
import type { ReviewLookups } from './lookups.js';
import { warnAboutUnauthorizedNestedPlans } from './nested-authorization.js';
import { findOverrideWarnings } from './override-warnings.js';
import {
  allowedResponse,
  forbiddenResponse,
  responseForProblems,
  applyAuthorization,
} from '../../core/admission/review.js';
import type { ReviewedObject, ReviewRequest, ReviewResponse } from '../../core/admission/review.js';
import { resolveRevertChoices } from '../../../api/plan/undo/revert-choices.js';
import {
  problemsToRefusal,
  StartRejectedError,
  throwIfRejected,
} from '../../../api/plan/runs/start-rejected.js';
import { isFencedDrill } from '../drill/result.js';
import { listLockHolders } from '../lock/drill-lock.js';
import { checkRunMode } from '../start/run-mode-checks.js';
import { drillSpecOf } from '../../../api/plan/drill/fenced.js';
import { decidePreemption } from '../preemption/decide.js';
import { findRunMistakes } from '../start/mistakes.js';
import { checkRunInputSize } from '../start/work.js';
import { readNestedRuns } from '../continuation/nested-runs.js';
import { reviewOppositeRuns } from '../reversal/opposite-runs.js';

export interface ExecutionReviewDeps {
  dr: Pick<
    DrDeps,
    | 'kube'
    | 'caches'
    | 'runs'
    | 'cluster'
    | 'temporal'
    | 'snapshots'
    | 'settings'
    | 'log'
    | 'sealer'
    | 'journal'
  >;
  authority: PlanAuthorizer;
  plans: PlanKind;
  lookups: ReviewLookups;
}

/** How long to wait for a newly applied plan to be reconciled. */
const PLAN_WAIT_MS = 2000;
const PLAN_POLL_MS = 50;

/**
 * Reviews an execution. A restored copy or a reused name is admitted with a warning, because the bridge deliberately
 * records these as failed executions: they never start, and their status shows why.
 */
export async function reviewExecution(
  deps: ExecutionReviewDeps,
  request: ReviewRequest,
  object: ReviewedObject,
): Promise<ReviewResponse> {
  // The CRD keeps the spec immutable.
  if (request.operation === 'UPDATE') return allowedResponse();
  const execution = object as unknown as DRPlanExecution;
  const restored = checkRestored(execution);
  if (restored !== undefined) return allowedResponse([asWarning('RecordOnly', restored.message)]);
  const checked = responseForProblems(validateNewExecutionSpec(execution));
  if (!checked.allowed) return checked;
  const changed = await checkStamp(deps, request, execution);
  if (changed !== undefined) return forbiddenResponse(changed, checked.warnings);
  const late = checkRequestedAt(execution, new Date(deps.dr.kube.now()), deps.dr.settings.gitOps);
  if (late !== undefined) {
    // An explicit request time that is too old marks a historical record. It is admitted but never starts.
    const isRecord = execution.spec.requestedAt !== undefined && late.reason === 'RequestTooOld';
    return isRecord
      ? allowedResponse([asWarning('RecordOnly', late.message), ...checked.warnings])
      : forbiddenResponse(late, checked.warnings);
  }

  const standby = await checkSiteRole(deps.dr, execution);
  if (standby !== undefined) return forbiddenResponse(standby);

  const { namespace, name: planName } = { namespace: request.namespace, name: execution.spec.planRef };
  const known = await deps.lookups.plan(namespace, planName);
  if (known === undefined) return forbiddenResponse(planNotFound(namespace, planName), checked.warnings);
  // Authorize before any check that reveals information about the plan.
  const unauthorized = await checkAuthorization(deps, request, execution, known);
  if (unauthorized !== undefined && deps.authority.mode === 'Enforce') return forbiddenResponse(unauthorized);
  const response = await reviewStart(deps, execution, known, checked);
  if (response.allowed && deps.authority.mode === 'Enforce' && !usesRecordedSnapshot(execution)) {
    response.warnings.unshift(
      ...(await warnAboutUnauthorizedNestedPlans(deps, subjectOf(request), execution, known)),
    );
  }
  if (response.allowed && unauthorized === undefined && !usesRecordedSnapshot(execution)) {
    response.warnings.push(...warningsOf(await findOverrideWarnings(deps.dr, known, execution)));
  }
  return applyAuthorization(deps.authority.mode, unauthorized, response);
}

/**
 * Another webhook may have mutated the fields that the stamp covers. The start would never accept such an execution.
 */
async function checkStamp(
  { dr }: ExecutionReviewDeps,
  { namespace }: ReviewRequest,
  execution: DRPlanExecution,
): Promise<Refusal | undefined> {
  const { metadata, spec } = execution;
  if (metadata.annotations?.[ANNOTATIONS.admission] === undefined) return undefined;
  const stored = { ...metadata, namespace, creationTimestamp: new Date().toISOString() };
  const found = await executionStamps(dr.sealer).verify({ metadata: stored, spec });
  return found.kind === 'refused' ? found.refusal : undefined;
}

/** Runs the checks that the bridge will repeat when it starts the execution. */
async function reviewStart(
  deps: ExecutionReviewDeps,
  execution: DRPlanExecution,
  known: DRPlan,
  checked: ReviewResponse,
): Promise<ReviewResponse> {
  const { warnings } = checked;
  const { namespace = '', name: planName } = known.metadata;
  const reused = checkNameReused(execution, known.status);
  if (reused !== undefined) return allowedResponse([asWarning('RecordOnly', reused.message), ...warnings]);

  const plan = await awaitStatus(deps, known);
  if (plan === undefined) return forbiddenResponse(planNotFound(namespace, planName), warnings);
  const opposite = await reviewOppositeRuns(deps.dr, execution, plan, isFencedRun(deps, execution, plan));
  const refusal =
    checkPlan(deps, execution, plan) ??
    (await checkBusy(deps, execution, plan)) ??
    (execution.spec.approval === undefined && findOwedStopsWait(deps.dr.caches, execution, plan) === undefined
      ? opposite.refusal
      : undefined) ??
    (await checkRunMode(deps.dr, execution, plan));
  if (refusal !== undefined) return forbiddenResponse(refusal, warnings);
  if (execution.spec.operationType === 'Revert') {
    const target = await findTarget(deps.dr, execution);
    const refused = await checkRevert(deps, execution, plan, target);
    return refused === undefined
      ? {
          ...checked,
          warnings: [
            ...warnAboutAttempts(execution, plan, target),
            ...warnAboutUnobserved(execution, target, deps.dr.caches.graph),
            ...warnings,
          ],
        }
      : forbiddenResponse(refused, warnings);
  }
  const response =
    execution.spec.continueExecutionRef === undefined
      ? await checkRunAfresh(deps, execution, plan)
      : await checkContinuation(deps, execution, plan);
  return {
    ...response,
    warnings: [
      ...opposite.warnings,
      ...warnAboutAttempts(execution, plan),
      ...response.warnings,
      ...warnings,
    ],
  };
}

/** Checks that the requester may run this plan and use its service account. */
async function checkAuthorization(
  { dr, authority }: ExecutionReviewDeps,
  request: ReviewRequest,
  execution: DRPlanExecution,
  plan: DRPlan,
): Promise<Refusal | undefined> {
  if (authority.mode === 'Off') return undefined;
  const acting = await resolveRequiredAccess(dr, execution, plan);
  // The predecessor could get its snapshot before the next check reads it.
  if (acting === undefined)
    return execution.spec.continueExecutionRef === undefined
      ? undefined
      : explainMissingSnapshot(dr, execution);
  const { name, namespace = request.namespace } = plan.metadata;
  const subject = subjectOf(request);
  const refusal =
    (await authority.onPlan(subject, acting.verbs, { namespace, name })) ??
    (needsOverride(execution.spec)
      ? await authority.onPlan(subject, ['override'], { namespace, name })
      : undefined);
  if (refusal !== undefined) return refusal;
  const recorded = execution.metadata.annotations?.[ANNOTATIONS.authorizedAs];
  if (recorded !== undefined && recorded !== accountUser(namespace, acting.account)) {
    return {
      reason: 'AccountChanged',
      message: `the service account of plan "${namespace}/${name}" changed during admission; check the plan and try again`,
    };
  }
  if (acting.account === undefined) return undefined;
  return authority.useAccount(subject, { namespace, name: acting.account }, name);
}

const isObserved = ({ status, metadata }: DRPlan): boolean =>
  (status?.phase ?? '') !== '' && status?.observedGeneration === metadata.generation;

/**
 * Waits briefly if the plan's status may be about to change, and rereads the plan if the cached status would cause a
 * rejection.
 */
async function awaitStatus(deps: ExecutionReviewDeps, first: DRPlan): Promise<DRPlan | undefined> {
  const { name, namespace = '' } = first.metadata;
  const deadline = Date.now() + PLAN_WAIT_MS;
  let plan: DRPlan | undefined = first;
  const isPending = (now: DRPlan): boolean =>
    !isObserved(now) || (now.status?.phase === 'Invalid' && errorsOf(deps.plans.problems(now)).length === 0);
  while (plan !== undefined && isPending(plan) && Date.now() < deadline) {
    await sleep(PLAN_POLL_MS);
    plan = deps.dr.caches.plans.get(namespace, name) ?? plan;
  }
  return plan?.status?.phase === 'Ready' && listLockHolders(plan.status).length === 0
    ? plan
    : deps.lookups.livePlan(namespace, name);
}

function checkPlan(deps: ExecutionReviewDeps, execution: DRPlanExecution, plan: DRPlan): Refusal | undefined {
  if (isObserved(plan))
    return checkPlanPhase(execution, plan, executionIdentityOf(execution), deps.dr.caches.graph);
  if (usesRecordedSnapshot(execution)) return undefined;
  const [error] = errorsOf(deps.plans.problems(plan));
  return error && planInvalid(plan.metadata.name, error.reason, `${error.path}: ${error.message}`);
}

function isFencedRun({ dr }: ExecutionReviewDeps, { spec }: DRPlanExecution, plan: DRPlan): boolean {
  const { operationType, runMode, revertExecutionRef = '' } = spec;
  return operationType === 'Execute'
    ? drillSpecOf({ plan, runMode }) !== undefined
    : isFencedDrill(dr.caches.executions.get(plan.metadata.namespace, revertExecutionRef)?.status);
}

async function checkBusy(
  deps: ExecutionReviewDeps,
  execution: DRPlanExecution,
  plan: DRPlan,
): Promise<Refusal | undefined> {
  // A proposal needs the lock only after it has been approved (O8.4).
  if (execution.spec.approval !== undefined) return undefined;
  if (execution.spec.runMode === 'Preview') return undefined;
  const isFenced = isFencedRun(deps, execution, plan);
  const holder = findBlockingHolder(plan.status, {
    ...executionIdentityOf(execution),
    ...(isFenced && { isFenced }),
  });
  if (holder === undefined) return undefined;
  try {
    const state = await inspectLockHolder(deps.dr, plan, holder);
    if (state.kind === 'over') return undefined;
    const decision = decidePreemption(deps.dr, execution, plan);
    if (decision.kind === 'refused') return decision.refusal;
    return decision.kind === 'notRequested' ? planBusy(plan.metadata.name, state.why) : undefined;
  } catch (error) {
    // The holder's state cannot be determined now. The start checks it again.
    deps.dr.log.warn(
      { ...lockHolderLogFields(plan, holder), err: error },
      "could not determine the state of a plan's lock holder",
    );
    return undefined;
  }
}

async function checkRevert(
  deps: ExecutionReviewDeps,
  revert: DRPlanExecution,
  plan: DRPlan,
  target: CachedExecution | undefined,
): Promise<Refusal | undefined> {
  const attempts = await readAttemptsToRevert(deps.dr, revert, target);
  const refusal = checkRevertTarget(revert, target, deps.dr.caches.graph, attempts.length > 0);
  if (refusal !== undefined || target === undefined) return refusal;
  const terminating = checkTargetNotTerminating(target);
  if (terminating !== undefined) return terminating;
  const newer = checkTargetIsNewest(revert, target, deps.dr.caches.graph, plan.status?.executionHistory);
  if (newer !== undefined) return newer;
  const { phase, stageStatuses } = target.status ?? {};
  const { problems } = resolveRevertChoices(revert.spec, stageStatuses ?? [], attempts);
  if (problems.length > 0) return problemsToRefusal(problems);
  return isWorthReverting(target) || attempts.length > 0
    ? undefined
    : nothingToUndo(target.metadata.name, phase);
}

async function checkContinuation(
  { dr }: ExecutionReviewDeps,
  execution: DRPlanExecution,
  plan: DRPlan,
): Promise<ReviewResponse> {
  const { spec, metadata } = execution;
  try {
    const source = await findContinuedWork(dr, execution, plan);
    const work = compileContinuation({
      ...source,
      spec,
      cluster: dr.cluster,
      definitions: dr.caches,
      nested: await readNestedRuns(dr, source.predecessor),
      requester: metadata.annotations?.[ANNOTATIONS.requestedBy],
    });
    throwIfRejected(checkRunInputSize(work));
    return allowedResponse(work.warnings);
  } catch (error) {
    if (error instanceof StartRejectedError) return forbiddenResponse(error.refusal);
    throw error;
  }
}

/** The cache may lack a workflow's correction that the user has just applied. */
async function checkRunAfresh(
  deps: ExecutionReviewDeps,
  execution: DRPlanExecution,
  plan: DRPlan,
): Promise<ReviewResponse> {
  const response = checkRun(deps, execution, plan);
  if (response.allowed) return response;
  await deps.lookups.learnWorkflows(plan, true);
  return checkRun(deps, execution, plan);
}

/** Compiles the run as the start will, so that missing or invalid parameters are reported at admission. */
function checkRun(
  { dr, plans }: ExecutionReviewDeps,
  execution: DRPlanExecution,
  plan: DRPlan,
): ReviewResponse {
  const { snapshot, missing } = takeSnapshot({
    plan,
    execution,
    lookup: (namespace, name) => dr.caches.workflows.get(namespace, name),
  });
  if (missing.length > 0) return allowedResponse();
  const compiled = compileRun({ snapshot });
  const mistakes = findRunMistakes({ caches: dr.caches, checkPlan: plans.check }, execution, plan, snapshot);
  if (!compiled.ok) return responseForProblems([...errorsOf(mistakes), ...compiled.problems]);
  const tooLarge = checkRunFitsPayloadLimit(snapshot);
  if (tooLarge !== undefined) return forbiddenResponse(tooLarge);
  const located = dr.snapshots.locate(snapshot);
  if (!located.ok) return forbiddenResponse(located.refusal);
  return responseForProblems([...modeWarnings(snapshot), ...mistakes, ...valuePlanOf(snapshot).problems]);
}
