import { ActivityFailure, isCancellation } from '@temporalio/workflow';
import {
  describeUnacceptedDestroys,
  digestOfDrift,
  findInDoubtCreations,
} from '../../../api/terraform/plans/facts.js';
import type { PlanFacts } from '../../../api/terraform/plans/facts.js';
import { rootCauseMessage } from '../../core/failure.js';
import { fetchActivities } from '../activities.js';
import type { OperationEndUpdate } from '../contract/activities.js';
import { runOperation } from './operations.js';
import { nextStepAfterPlan, stageOfStep } from './phases.js';
import type { RunEnd } from './phases.js';
import { buildPlannedRows, summarizePlan } from './resources.js';
import { cancelledEnd, failedEnd, pinOf, refusedEnd } from './context.js';
import type { TfRunContext } from './context.js';
import { warningEvent } from '../../../api/core/warning.js';

/** A plan whose runner is proven dead is retried twice (T7.4). */
const MAX_PLANS = 3;

/** Fetches configuration and variables. */
export async function fetchInputs(run: TfRunContext): Promise<RunEnd | undefined> {
  const { input, status, forward } = run;
  status.enter('fetching');
  try {
    const fetched = await forward.run(() => fetchActivities(input).tfFetch({ run: input.object.uid }));
    if (run.isCancelled()) return cancelledEnd(run);
    if (fetched.kind === 'refused') return refusedEnd(fetched);
    if (fetched.vcs !== undefined) status.set('vcs', fetched.vcs);
    if (fetched.omitted !== undefined)
      status.note({
        key: 'omitted',
        type: warningEvent('FilesOmitted'),
        reason: 'FilesOmitted',
        message: fetched.omitted,
      });
    if (fetched.warnings !== undefined) status.set('warnings', fetched.warnings);
    for (const warning of fetched.warnings ?? [])
      status.note({ key: warning.reason, type: warningEvent(warning.reason), ...warning });
    return undefined;
  } catch (error) {
    if (isCancellation(error)) return cancelledEnd(run);
    if (!(error instanceof ActivityFailure)) throw error;
    return failedEnd({ reason: 'FetchFailed', message: rootCauseMessage(error) });
  }
}

/** Runs the plan, and retries it if its runner is proven dead. */
export async function runPlanWithRetries(run: TfRunContext): Promise<RunEnd | undefined> {
  run.status.enter('init');
  run.notify('task_planning');
  let lastCause = '';
  for (let n = 1; n <= MAX_PLANS; n += 1) {
    const end = await runOperation(run, { kind: 'plan', n }, (update) => {
      if (update.step !== undefined) run.status.enter(stageOfStep('plan', update.step));
      if (update.host !== undefined) run.status.progress({ host: update.host });
    });
    if (run.isCancelled()) return cancelledEnd(run);
    const next = evaluatePlanEnd(run, end);
    if (next?.phase !== 'lost') return next;
    lastCause = next.message;
    run.status.note({
      key: `plan-lost-${n}`,
      type: warningEvent('PlanLost'),
      reason: 'PlanLost',
      message: `plan ${n} was lost with its runner (${lastCause})${n < MAX_PLANS ? '; retrying' : ''}`,
    });
  }
  return failedEnd({
    reason: 'PlanLost',
    message: `the plan's runner died ${MAX_PLANS} times (the last time: ${lastCause}); fix the cause, then create a new run`,
  });
}

/** Records a plan's result. Returns undefined if the run continues. */
function evaluatePlanEnd(
  run: TfRunContext,
  end: OperationEndUpdate,
): RunEnd | undefined | { phase: 'lost'; message: string } {
  const { verdict, engine } = end;
  if (engine !== undefined) run.status.progress({ engineVersion: `${engine.name} ${engine.version}` });
  if (verdict.kind === 'revoked') return { phase: 'lost', message: verdict.reason };
  if (verdict.kind === 'apply') throw new Error('expected the result of a plan, but got that of an apply');
  switch (verdict.verdict.phase) {
    case 'lost':
      return verdict.verdict;
    case 'failed':
    case 'cancelled': {
      const { phase, reason, message } = verdict.verdict;
      return { phase, reason, message };
    }
    case 'planned': {
      const { plan } = verdict;
      if (plan === undefined)
        return failedEnd({ reason: 'PlanNotSaved', message: 'the plan is not in the store' });
      run.state.plan = {
        ...plan,
        inDoubtCreated: findInDoubtCreations(plan.facts, pinOf(run).inDoubt ?? []),
      };
      publishPlan(run, plan);
      if (end.outputs !== undefined) run.status.set('outputs', end.outputs);
      if (end.withheldOutputs !== undefined) run.status.set('withheldOutputs', end.withheldOutputs);
      return reportUnacceptedDestroys(run, plan.facts);
    }
  }
}

/** Ends a run whose plan must not be applied (T14.10). */
function reportUnacceptedDestroys({ status }: TfRunContext, { unaccepted }: PlanFacts): RunEnd | undefined {
  if (unaccepted === undefined) return undefined;
  const warning = { reason: 'DestroysResource', message: describeUnacceptedDestroys(unaccepted) } as const;
  if (unaccepted.result === 'Refused') return failedEnd(warning);
  status.set('warnings', [warning, ...(status.get('warnings') ?? [])]);
  status.note({ key: warning.reason, type: warningEvent(warning.reason), ...warning });
  return undefined;
}

function publishPlan(run: TfRunContext, { digest, facts }: { digest: string; facts: PlanFacts }): void {
  run.status.set('plan', summarizePlan(digest, facts));
  run.status.set('resources', buildPlannedRows(facts));
  const { type, knownDrift } = pinOf(run);
  if (type !== 'drift_check') return;
  const drift = summarizeDrift(facts);
  run.status.set('drift', drift);
  if (drift.hasDrift && drift.digest !== knownDrift) run.notify('drift_detected');
}

/** Summarizes a drift check. The digest distinguishes new drift from known drift (T13.3). */
function summarizeDrift(facts: PlanFacts) {
  const { hasChanges, drifted, driftedCount } = facts;
  return {
    hasDrift: hasChanges,
    driftCount: driftedCount,
    digest: digestOfDrift(facts),
    resources: drifted,
  };
}

/** Returns how the run ends after its plan, or undefined if there are changes to approve and apply. */
export function endAfterPlan(run: TfRunContext): RunEnd | undefined {
  const next = nextStepAfterPlan(pinOf(run).type, run.state.plan?.facts.hasChanges ?? false);
  return next === 'decide' ? undefined : next;
}
