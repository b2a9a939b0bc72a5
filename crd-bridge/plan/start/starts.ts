import { isTerminalExecution } from '../../../api/core/phase.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { accountUser } from '../../../api/core/service-account.js';
import { runWorkflowId } from '../../../api/plan/naming.js';
import { isAutomaticCatchUp } from '../../../api/plan/runs/automatic-catch-up.js';
import { isPreview } from '../../../api/plan/runs/links.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { RunMemo } from '../../../temporal/runs.js';
import type { StartDecision } from '../../core/kind.js';
import { awaitMove, recordMoveStart } from '../application/start.js';
import { awaitOwedStops } from '../catch-up/failback-wait.js';
import { compileContinuation } from '../continuation/work.js';
import { recordStart } from '../journal/run-records.js';
import { checkSiteRole, findJournalTerms, rejectOnStandby } from '../journal/standby.js';
import { createPlanLock } from '../lock/plan-lock.js';
import type { PlanLock } from '../lock/plan-lock.js';
import { holdsPlanLock } from '../lock/plan-state.js';
import type { ExecutionIdentity } from '../lock/plan-state.js';
import { awaitApproval } from '../proposals/await-approval.js';
import { findStaleData, readObjectiveTargets } from '../objectives/targets.js';
import { holdRevertTarget } from '../status/finalizer.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { resolvePlanServiceAccount } from './account.js';
import { buildAccountContext } from './account-context.js';
import { findApprovedWork } from './approved-work.js';
import { endUnstartedExecution } from './end-unstarted.js';
import { checkAuthorizedAs, checkDeadline, checkPreempted } from './checks.js';
import { readLivePlan } from './find-plan.js';
import { holdExecution, claimExecution, holdExecutionAndRequeue } from './hold.js';
import { executionIdentityOf } from './identity.js';
import { checkPlanPhase, planNotFound, usesRecordedSnapshot } from './plan-checks.js';
import { passMistakeCheck, tolerateAmbiguity, type MistakeDeps } from './mistakes.js';
import { prepareNestedChecks } from './nested-checks.js';
import { prepareRun, type RunToStart } from './prepared-run.js';
import { checkRequest, checkStillWanted, wasWithdrawn } from './rules.js';
import { StartRejectedError, throwIfRejected } from '../../../api/plan/runs/start-rejected.js';
import { relayReadinessRequest } from '../readiness/relay-request.js';
import { resolveParameterValues } from './resolve-values.js';
import { buildRunIdentity, findRequester } from './run-identity.js';
import { readVerifiedMemo } from './run-memo.js';
import {
  awaitAdmission,
  awaitHolderStart,
  awaitTemporal,
  createPlanWait,
  awaitPredecessorEnd,
} from './waits.js';
import type { PlanWait } from './waits.js';
import { areWorkflowsOutdated, findWorkSource, type WorkSource } from './work-source.js';
import { checkRunInputSize, compileWork } from './work.js';
import { checkRunMode } from './run-mode-checks.js';
import { createPreemptionStopper, type PreemptionStopper } from '../preemption/stop.js';
import { stopOverlappingDrills } from '../drill/give-way.js';
import { preemptDrill } from '../drill/preempt.js';
import { avoidRealRuns, awaitOuterRealRun } from '../drill/real-runs.js';
import { readNestedRuns } from '../continuation/nested-runs.js';
import { findActionsOfAttempts, findRunBeneath } from '../effects/left-to-attempts.js';
import { groupRepeats, listActionsLeftTo, withPodsOf } from '../effects/left-by-newer-runs.js';
import { takesAllAttempts } from '../../../api/plan/effects/attempts.js';
import { isSkipAllRevert } from '../../../api/plan/effects/skip-all.js';
import { readAttemptsToRevert, readExecutions } from '../effects/attempts.js';
import { readUndoneBeforeContinuation, readUndoneRecovery } from '../read-back/undone-actions.js';
import { findRepairedRuns, recordRepairedAttempts } from '../read-back/repaired-attempts.js';
import { excludesOppositeRuns } from '../lock/opposite-lock.js';
import { checkLaterOppositeRun, listRunsToStop, readOppositePlans } from '../reversal/opposite-runs.js';
import { learnRecentRuns, learnStartedRuns } from './recent-runs.js';
import type { ReadBackDeps } from '../read-back/request.js';
import { checkStartRisks, isUndoFollowed } from './risks.js';
import { checkSecretHosts } from './secret-hosts.js';

/** Takes a new execution from its creation to the start of its run. */
export interface ExecutionStarts {
  prepare(execution: CachedExecution): Promise<StartDecision>;
  /** Reports in status why an execution cannot start yet. Executions of another controller are left unchanged. */
  hold(execution: CachedExecution, reason: string, message: string): Promise<void>;
  /**
   * Ends an execution that never started. Does nothing if another replica has started or ended it in the meantime. The
   * decision is based on the live object, not on the argument.
   */
  refuse(execution: DRPlanExecution, phase: 'Failed' | 'Cancelled', refusal: Refusal): Promise<void>;
}

const REAL_START_POLL_MS = 500;
const JOURNAL_POLL_MS = 1_000;

/** The execution being started, and its plan. */
interface Candidate {
  execution: CachedExecution;
  plan: DRPlan;
  identity: ExecutionIdentity;
}

/** A candidate with everything that is resolved before the lock is acquired. */
interface ResolvedCandidate extends Candidate, WorkSource {
  account: string | undefined;
  /** The plans for the other direction. A run that exists has their locks already. */
  opposite?: DRPlan[];
}

interface StartContext {
  deps: DrDeps & ReadBackDeps & MistakeDeps;
  plans: PlanLock;
  planWait: PlanWait;
  preemptions: PreemptionStopper;
}

/** Prepares starts in this order: checks, plan, validation, metadata, lock, snapshot (S5.2). */
export function createExecutionStarts(deps: StartContext['deps']): ExecutionStarts {
  const context: StartContext = {
    deps,
    plans: createPlanLock(deps),
    planWait: createPlanWait(deps),
    preemptions: createPreemptionStopper(deps),
  };
  const end = (execution: DRPlanExecution, phase: 'Failed' | 'Cancelled', refusal: Refusal): Promise<void> =>
    endUnstartedExecution(deps, context.plans, execution, { phase, refusal });
  return {
    async prepare(execution) {
      const uid = execution.metadata.uid ?? '';
      try {
        const decision = await decideStart(context, execution);
        if (decision.kind !== 'wait') context.planWait.forget(uid);
        return decision;
      } catch (error) {
        if (!(error instanceof StartRejectedError)) throw error;
        context.planWait.forget(uid);
        await end(execution, 'Failed', error.refusal);
        return { kind: 'refused' };
      }
    },
    refuse: end,
    async hold(execution, reason, message) {
      await holdExecution(deps, execution, { reason, message });
    },
  };
}

async function decideStart(context: StartContext, execution: CachedExecution): Promise<StartDecision> {
  const { deps } = context;
  throwIfRejected(checkRequest(execution));
  const identity = executionIdentityOf(execution);
  const candidate = { execution, identity, plan: await requirePlan(deps, execution) };
  // If the execution holds the lock, an earlier attempt got at least this far and may have started the run.
  const isHolder = holdsPlanLock(candidate.plan.status, identity);
  // A preview has no lock that would show it.
  const existingMemo =
    isHolder || isPreview(execution) ? await findStartedRunMemo(deps, identity) : undefined;
  if (existingMemo !== undefined) return resumeStart(context, candidate, existingMemo);
  const wait = isHolder ? await awaitTemporal(deps, execution, candidate.plan) : undefined;
  return wait ?? startNewRun(context, candidate);
}

/**
 * Prepares a run that has not been started: all checks apply, values are looked up, and the newest key seals the input.
 */
async function startNewRun(context: StartContext, candidate: Candidate): Promise<StartDecision> {
  const { deps, plans, planWait } = context;
  const { execution, plan, identity } = candidate;
  throwIfRejected(checkPreempted(execution) ?? (await checkSiteRole(deps, execution)));
  throwIfRejected(checkStillWanted(execution, plan, { now: serverNow(deps), gitOps: deps.settings.gitOps }));
  const wait = (await awaitAdmission(deps, execution)) ?? (await planWait.check(execution, plan));
  if (wait !== undefined) return wait;
  if (isPreview(execution)) await relayReadinessRequest(deps.kube, execution, plan);
  const opposite = await readOppositePlans(deps, plan);
  await Promise.all([plan, ...opposite].map((one) => learnRecentRuns(deps, one)));
  throwIfRejected(checkPlanPhase(execution, plan, identity, deps.caches.graph));
  throwIfRejected(await checkRunMode(deps, execution, plan));
  const source = await findApprovedWork(deps, execution, plan);
  const { snapshot: found, predecessor } = source;
  const isHolder = holdsPlanLock(plan.status, identity);
  if (isHolder && predecessor !== undefined && !isTerminalExecution(predecessor.status?.phase)) {
    await context.preemptions.takeOver(execution);
    return awaitPredecessorEnd(deps, execution, predecessor);
  }
  const account = accountFor(deps, candidate, found);
  const { namespace = identity.namespace } = plan.metadata;
  throwIfRejected(checkAuthorizedAs(execution, accountUser(namespace, account)));
  if (!isHolder && !(await passMistakeCheck(deps, execution, plan, found))) return { kind: 'wait', ms: 0 };
  const held =
    (await awaitApproval(deps, execution, found)) ??
    (isHolder ? undefined : await awaitOwedStops(deps, execution, plan)) ??
    (await awaitHolderStart(deps, execution, plan)) ??
    (isHolder ? undefined : await awaitMove(deps, execution, plan, source.target));
  if (held !== undefined) return held;
  throwIfRejected(checkLaterOppositeRun(deps.caches, execution, plan));
  if (source.target !== undefined && !isSkipAllRevert(execution.spec)) {
    await recordRepairedAttempts(deps, source.target, source.attempts ?? [], identity.uid);
    source.attempts = await readAttemptsToRevert(deps, execution, source.target);
  }
  if (!isHolder) throwIfRejected(await checkStartRisks(deps, execution, source));
  const asAccount = buildAccountContext(deps.kube, found, { account, executionName: identity.name });
  const snapshot = await resolveParameterValues(found, asAccount, tolerateAmbiguity(deps, execution, found));
  if (!isHolder) throwIfRejected(await checkSecretHosts(asAccount.kube, execution, snapshot));
  const prepared = await lockAndPrepare(
    context,
    { ...candidate, ...source, snapshot, account, opposite },
    !usesRecordedSnapshot(execution) && !source.isPinned,
  );
  if (prepared.kind !== 'locked') return prepared;
  // Only under the lock is it certain that nothing else continues or reverts the predecessor, so the checks run again.
  if (predecessor !== undefined && !isHolder) return { kind: 'wait', ms: 0 };
  if (execution.spec.preempt !== true) throwIfRejected(checkDeadline(execution, serverNow(deps)));
  await context.preemptions.takeOver(execution);
  if (execution.spec.runMode === 'Emergency')
    await context.preemptions.displace(execution, await listRunsToStop(deps, execution, plan));
  await recordMoveStart(deps, execution, plan);
  const verdict = await recordStart(deps, prepared.toStart, snapshot);
  const latest = deps.caches.executions.get(execution.metadata.namespace, identity.name);
  if (wasWithdrawn(execution, latest)) {
    await plans.giveBack(execution, identity);
    return { kind: 'wait', ms: 0 };
  }
  if (verdict.kind !== 'stored' && verdict.kind !== 'deferred')
    return holdExecutionAndRequeue(deps, JOURNAL_POLL_MS, execution, {
      reason: 'JournalUnavailable',
      message: `the run starts once the journal has stored it: ${verdict.message}`,
    });
  // The attempt may have failed because it found this installation to be out of date.
  if (verdict.kind === 'deferred') await rejectOnStandby(deps);
  const journalProblem = verdict.kind === 'deferred' ? verdict.message : undefined;
  return { kind: 'start', prepared: prepareRun(deps, { ...prepared.toStart, journalProblem }) };
}

/**
 * Resumes the start of a run that already exists. It uses the run's original snapshot, regardless of the current plan
 * and checks.
 */
async function resumeStart(
  context: StartContext,
  candidate: Candidate,
  existingMemo: RunMemo,
): Promise<StartDecision> {
  const { deps } = context;
  const source = await findWorkSource(deps, candidate.execution, candidate.plan, existingMemo.snapshot);
  const account = accountFor(deps, candidate, source.snapshot);
  const prepared = await lockAndPrepare(context, { ...candidate, ...source, account }, false, existingMemo);
  return prepared.kind === 'locked'
    ? { kind: 'start', prepared: prepareRun(deps, prepared.toStart) }
    : prepared;
}

/**
 * Claims the execution, acquires the plan lock and stores the snapshot. Every start attempt performs these idempotent
 * steps in this order.
 *
 * @param mayBeOutdated whether the workflows may have changed since the snapshot was taken
 */
async function lockAndPrepare(
  { deps, plans }: StartContext,
  {
    execution,
    plan,
    identity,
    snapshot,
    target,
    attempts,
    predecessor,
    account,
    opposite = [],
  }: ResolvedCandidate,
  mayBeOutdated: boolean,
  existingMemo?: RunMemo,
): Promise<StartDecision | { kind: 'locked'; toStart: RunToStart }> {
  const located = deps.snapshots.locate(snapshot);
  if (!located.ok) throw new StartRejectedError(located.refusal);
  const left = target === undefined ? [] : await listActionsLeftTo(deps, target);
  const shared = target && (await findActionsOfAttempts(deps, execution, target, snapshot));
  const compiled =
    predecessor === undefined
      ? compileWork(snapshot, target && withPodsOf(left, target), execution.spec, {
          repeats: groupRepeats(left),
          isFollowed: target && isUndoFollowed(execution, target),
          attempts: takesAllAttempts(execution) ? attempts : undefined,
          // Without a journal, a restored cluster replaces the old one.
          cluster: deps.journal && deps.cluster,
          leftTo: shared && new Map([...shared.equal, ...shared.contested]),
        })
      : compileContinuation({
          snapshot,
          predecessor,
          spec: execution.spec,
          requester: findRequester(deps, execution),
          isAutomatic: isAutomaticCatchUp(execution),
          cluster: deps.cluster,
          definitions: deps.caches,
          nested: await readNestedRuns(deps, predecessor),
          undone: await readUndoneBeforeContinuation(deps, execution, predecessor),
          undoneRecovery: await readUndoneRecovery(deps, execution, predecessor),
        });
  const rollsBack =
    target === undefined && compiled.fence === undefined && compiled.input.onFailure === 'Rollback';
  const repeats = rollsBack ? (await findRunBeneath(deps, execution, predecessor))?.metadata.name : undefined;
  if (repeats !== undefined && !(await isRepaired(deps, execution, repeats)))
    compiled.input.repeats = repeats;
  const own = {
    name: (target ?? execution).metadata.name,
    snapshot,
    stageStatuses: target?.status?.stageStatuses,
  };
  const mustYield = compiled.fence !== undefined && existingMemo === undefined;
  const waiting =
    mustYield && target !== undefined ? await awaitOuterRealRun(deps, execution, snapshot) : undefined;
  if (waiting !== undefined) return waiting;
  if (mustYield) await learnStartedRuns(deps, identity.namespace);
  const work = mustYield ? await avoidRealRuns(deps, plan, own, compiled) : compiled;
  if (work === undefined) return { kind: 'wait', ms: REAL_START_POLL_MS };
  throwIfRejected(checkRunInputSize(work));
  const [stamped, outdated] = await Promise.all([
    claimExecution(deps, execution),
    mayBeOutdated ? areWorkflowsOutdated(deps, snapshot) : false,
  ]);
  if (stamped === undefined) return { kind: 'refused' };
  if (outdated) return { kind: 'wait', ms: 0 };
  const needed = target ?? predecessor;
  if (needed !== undefined) throwIfRejected(await holdRevertTarget(deps, execution, needed));
  const holder: ExecutionIdentity = {
    ...identity,
    ...(work.target !== undefined && { target: work.target }),
    ...(work.fence !== undefined && { isFenced: true }),
  };
  const isResumed = existingMemo !== undefined;
  const starting = { execution, snapshot, account, isResumed, predecessor };
  const objectives = readObjectiveTargets(deps, starting);
  const storing = located.write();
  // A preemption cannot be taken back, so nothing that can fail comes after it.
  if (execution.spec.preempt === true) await storing;
  const checked = {
    plan,
    opposite: excludesOppositeRuns(execution, work.fence !== undefined) ? opposite : [],
  };
  const locking = isPreview(execution) ? Promise.resolve(undefined) : plans.take(execution, checked, holder);
  const [unlocked] = await Promise.all([locking, storing]);
  if (unlocked !== undefined) return unlocked;
  const locks = deps.caches.plans.get(plan.metadata.namespace, plan.metadata.name) ?? plan;
  if (work.fence === undefined && !isPreview(execution))
    await Promise.all([
      preemptDrill(deps, locks, { name: identity.name, snapshot }),
      stopOverlappingDrills(deps, execution, snapshot),
    ]);
  const staleData = work.input.checksRisks && (await findStaleData(deps, starting, objectives));
  if (staleData !== undefined) work.input.staleData = staleData;
  const planned = buildRunIdentity(deps, {
    execution,
    plan: { ...plan, status: locks.status },
    identity,
    account,
    work,
    snapshot: located.ref,
    journal: await findJournalTerms(deps, execution),
  });
  const isNew = target === undefined && predecessor === undefined && !isResumed;
  if (isNew && planned.writtenFor !== undefined && snapshot.runMode === 'Planned')
    work.input.checksRisks = true;
  const nestedChecks = isNew ? await prepareNestedChecks(deps, execution, planned, snapshot) : [];
  const checkedPlans = nestedChecks
    .filter((check) => check.run !== undefined && check.isPartial !== true)
    .map(({ at }) => at);
  const run = checkedPlans.length === 0 ? planned : { ...planned, checkedPlans };
  if (snapshot.nested !== undefined) run.pinsPlans = true;
  // A nested run only passes on that the plans below it have been checked.
  if (nestedChecks.length > 0 && run.nesting?.isChecked !== true)
    work.input = { ...work.input, checksRisks: true, nestedChecks };
  return {
    kind: 'locked',
    toStart: {
      execution,
      run,
      work,
      objectives,
      isLookedUp: snapshot.resolved !== undefined,
      refuse: (refusal) => endUnstartedExecution(deps, plans, execution, { phase: 'Failed', refusal }),
      sealKey: existingMemo === undefined ? deps.sealer.keyId() : existingMemo.sealKey,
    },
  };
}

/** An Emergency run does not wait for a target that may be dead, and takes the earlier run to be in effect. */
async function isRepaired(deps: ReadBackDeps, run: DRPlanExecution, earlier: string): Promise<boolean> {
  if (run.spec.runMode === 'Emergency' || isPreview(run)) return false;
  const attempts = await readExecutions(deps, run.metadata.namespace, [earlier]);
  return (await findRepairedRuns(deps, attempts, { newer: [], occasion: run.metadata.uid ?? '' })).length > 0;
}

/** Uses the API server's clock, which also sets an execution's creation time. */
const serverNow = ({ kube }: Pick<DrDeps, 'kube'>): Date => new Date(kube.now());

/** A revert or a continuation runs as the service account that the plan specified when its target ran. */
const accountFor = (
  { settings }: Pick<DrDeps, 'settings'>,
  { execution, plan }: Candidate,
  snapshot: Snapshot,
): string | undefined =>
  resolvePlanServiceAccount(
    { name: plan.metadata.name, spec: plan.spec },
    settings,
    usesRecordedSnapshot(execution) ? snapshot.plan.spec : undefined,
  );

/**
 * Returns an execution's plan. Reads from the API server if the cached plan is missing or terminating.
 *
 * @throws StartRejectedError if the plan does not exist
 */
async function requirePlan(deps: DrDeps, execution: CachedExecution): Promise<DRPlan> {
  const { namespace = 'default' } = execution.metadata;
  const name = execution.spec.planRef;
  const cached = deps.caches.plans.get(namespace, name);
  if (cached !== undefined && cached.metadata.deletionTimestamp === undefined) return cached;
  // The execution watch can be ahead of the plan watch.
  const live = await readLivePlan(deps, namespace, name);
  if (live === undefined || live.metadata.deletionTimestamp !== undefined) {
    throw new StartRejectedError(planNotFound(namespace, name));
  }
  return live;
}

async function findStartedRunMemo(
  { cluster, runs, sealer }: Pick<DrDeps, 'cluster' | 'runs' | 'sealer'>,
  identity: ExecutionIdentity,
): Promise<RunMemo | undefined> {
  return readVerifiedMemo(await runs.describe(runWorkflowId({ cluster, ...identity })), identity.uid, sealer);
}
