import { CancellationScope, upsertSearchAttributes, workflowInfo } from '@temporalio/workflow';
import { defineSearchAttributeKey } from '@temporalio/common';
import { DECISION_NEEDED } from '../../../api/plan/reasons/properties.js';
import { buildRevertReport } from '../../../api/plan/undo/report.js';
import { bridgeActivities } from '../../core/bridge-activities.js';
import { now } from '../../core/outcome.js';
import { rollbackWorkflowId, stageWorkflowId } from '../contract.js';
import type { RunInput, RunResult } from '../contract.js';
import type { BridgeActivities } from '../contract/bridge.js';
import { buildRunEnvelope } from '../contract/updates.js';
import type { FinishUpdate } from '../contract/updates.js';
import { cancelPreResetStages } from './pre-reset-stages.js';
import { openRun } from './open-run.js';
import type { OpenRun } from './open-run.js';
import { checkRunOrigin } from './origin.js';
import type { RunContext, RunConclusion } from './run-context.js';
import { concludeStages, runStages, stopsPlan } from './stage-scheduler.js';
import { revert, rollBack } from '../rollback/undoing.js';
import { revertEarlierAttempts } from './earlier-attempts.js';
import { runDrill } from './drill.js';
import { findRollbackDoubt } from './rollback-doubt.js';
import { runPreview } from './preview.js';
import { hasPendingFinally, runFinallyStages } from './finally.js';
import { runRiskCheck } from '../preflight.js';

/**
 * Executes or reverts a plan. It starts each stage as a child workflow when its dependencies allow, and ends with one
 * activity that releases the plan and writes the terminal status. The Temporal workflow never fails: the run's outcome
 * is its result.
 */
export async function drPlanExecution(input: RunInput): Promise<RunResult> {
  checkRunOrigin(input);
  const startTime = now();
  const root = CancellationScope.current();
  return CancellationScope.nonCancellable(async () => {
    const run = openRun(input, startTime, root);
    const first = await executeRun(run.context, startTime);
    const conclusion = hasPendingFinally(run.context) ? await runFinallyStages(run.context, first) : first;
    await endUnreachedStages(run);
    return finishRun(run, conclusion);
  });
}

/** Does the run's work and returns its terminal phase. */
async function executeRun(context: RunContext, startTime: string): Promise<RunConclusion> {
  const { input, stages } = context;
  if (Date.now() > Date.parse(input.startDeadline)) {
    const advice =
      input.run.chain === undefined
        ? 'create a new execution to run the plan now'
        : 'continue this execution';
    stages.forEach(({ phase }, index) => {
      if (phase === 'Pending' || input.run.chain === undefined)
        context.skip(index, { reason: 'StartDeadlineExceeded', message: 'the run started too late' });
    });
    return {
      phase: 'Failed',
      reason: 'StartDeadlineExceeded',
      message: `the run would have started at ${startTime}, after its deadline ${input.startDeadline}, so nothing was done; ${advice}`,
    };
  }
  if (input.run.operation === 'Revert') return revertEarlierAttempts(context, await revert(context));
  if (input.run.runMode === 'Preview') return runPreview(context);
  if (input.drill !== undefined) return runDrill(context, input.drill);
  const refusal = input.checksRisks === true ? await refuseForRisks(context) : undefined;
  if (refusal !== undefined) return refusal;
  await runStages(context);
  const conclusion = concludeStages(context);
  // A question to the user is no reason to undo the recovery.
  if (conclusion.reason === DECISION_NEEDED) return conclusion;
  if (conclusion.phase === 'Failed' && input.onFailure === 'Rollback' && stopsPlan(input, stages)) {
    const doubt = findRollbackDoubt(context);
    if (doubt !== undefined)
      return {
        ...conclusion,
        message: `${conclusion.message}; not rolled back, because ${doubt}; continue or revert this execution`,
      };
    const { gate } = context.steering;
    while (gate.isClosed()) await gate.opened();
    return { ...conclusion, ...(await rollBack(context)) };
  }
  return conclusion;
}

/** Ends a run before its first write, if the plan is not ready, or if consent is missing or matches nothing (O5.20, S16.9). */
async function refuseForRisks(context: RunContext): Promise<RunConclusion | undefined> {
  const refusal = await context.forward.run(() => runRiskCheck(context.input));
  if (!refusal) return undefined;
  const cause = { reason: 'Refused', message: 'the run was refused before its first write' } as const;
  context.stages.forEach((_, index) => context.skip(index, cause));
  return { phase: 'Failed', reason: cause.reason, message: refusal.message, unaccepted: refusal.unaccepted };
}

/** After a reset, cancels the stages that started before it and that this run never reached. */
function endUnreachedStages({ context, begun }: OpenRun): Promise<void> {
  const idOf = context.input.run.operation === 'Revert' ? rollbackWorkflowId : stageWorkflowId;
  const ids = context.stages.map((_, index) => idOf(workflowInfo().workflowId, index));
  return cancelPreResetStages(ids.filter((id) => !begun.has(id)));
}

/** Sends the remaining status updates and the run's result, which releases the plan. */
async function finishRun(
  { context, mirror, outbox, trail, shown: runStatus }: OpenRun,
  conclusion: RunConclusion,
): Promise<RunResult> {
  const { input, stages } = context;
  const { run } = input;
  const { startTime } = runStatus;
  const { phase, reason, message, ...undoResults } = conclusion;
  mirror.close();
  runStatus.phase = phase;
  const completionTime = now();
  indexPhase(input, phase);
  while (outbox.hasUnsent() && outbox.isTooLarge()) await mirror.flush({ stages: outbox.take() });
  const end: Omit<FinishUpdate, 'run' | 'sequence'> = {
    runId: workflowInfo().runId,
    phase,
    reason,
    message,
    startTime,
    completionTime,
    stages: outbox.rest(),
    ...(runStatus.cancelRequest !== undefined && { cancelRequest: runStatus.cancelRequest }),
    ...(run.operation === 'Revert' && buildRevertReport(stages)),
    ...trail.all(),
    ...(runStatus.preflight !== undefined && { preflight: runStatus.preflight }),
    ...undoResults,
  };
  const { finish: sendFinish } = bridgeActivities<BridgeActivities>(run, 'finish');
  const changed = await sendFinish(buildRunEnvelope(run, 'run', mirror.nextSequence(), end));
  if (changed?.phase === undefined) return { phase, reason, message, startTime, completionTime };
  runStatus.phase = changed.phase;
  indexPhase(input, changed.phase);
  return { ...changed, startTime, completionTime };
}

function indexPhase({ searchAttributes }: RunInput, phase: RunResult['phase']): void {
  if (searchAttributes)
    upsertSearchAttributes([{ key: defineSearchAttributeKey('DrPhase', 'KEYWORD'), value: phase }]);
}
