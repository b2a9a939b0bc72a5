import { CancellationScope, condition } from '@temporalio/workflow';
import { now } from '../../core/outcome.js';
import type { OperationEndUpdate, OperationUpdate } from '../contract/activities.js';
import { runOperation } from './operations.js';
import { stageOfStep } from './phases.js';
import type { RunEnd } from './phases.js';
import {
  summarizeInDoubt,
  applyMovesToRows,
  completeResourceRows,
  finalizeResourceRows,
  withResourceIds,
} from './resources.js';
import { cancelledEnd, pinOf } from './context.js';
import type { TfRunContext } from './context.js';

/** Applies the plan, at most once. */
export async function applyPlan(run: TfRunContext): Promise<RunEnd> {
  const { status } = run;
  status.enter('restoring_plan');
  const watch = createApplyMonitor(run);
  const end = await runOperation(run, { kind: 'apply' }, watch.onUpdate).finally(watch.close);
  return evaluateApplyEnd(run, end);
}

/**
 * Copies an apply's progress into the status, and raises a problem if stopping or saving the state takes too long
 * (T7.7, T8.6).
 */
function createApplyMonitor(run: TfRunContext): {
  onUpdate: (onUpdate: OperationUpdate) => void;
  close: () => void;
} {
  const { status, times, problems } = run;
  const scope = new CancellationScope();
  let isStopping = false;
  let isApplying = false;
  let isSaving = false;

  const after = (ms: number, summary: string, then: () => void): void => {
    scope.run(() => condition(() => false, ms, { summary })).then(then, () => undefined);
  };

  /** Called when a user or the runner has interrupted the engine. */
  function onInterrupted(): void {
    if (isStopping) return;
    isStopping = true;
    if (run.state.operation !== undefined) run.state.operation.interruptedAt ??= now();
    after(times.stuck, 'waiting for the interrupted engine', () => {
      problems.begin(
        'Stuck',
        'the engine was interrupted but has not exited. It may be waiting for a resource; if it never exits, kill it, which leaves the outcome of the apply unknown',
      );
    });
  }

  function onUpdate({ step, host, moves, isInterrupted }: OperationUpdate): void {
    if (step === 'applying' && status.place().stage !== 'applying') run.notify('task_applying');
    if (step !== undefined) status.enter(stageOfStep('apply', step));
    if (host !== undefined) status.progress({ host });
    const rows = status.get('resources');
    if (rows !== undefined && moves.length > 0) status.set('resources', applyMovesToRows(rows, moves));
    if (step === 'applying' && !isApplying) {
      isApplying = true;
      after(pinOf(run).applyTimeoutMs, 'applyTimeout', onInterrupted);
    }
    if (isInterrupted === true) onInterrupted();
    if (step === 'saving_state' && !isSaving) {
      isSaving = true;
      status.set('stateSaved', false);
      after(times.remind, 'waiting for the state to be saved', () => {
        problems.begin(
          'Saving',
          'the engine has exited, but its state is not saved yet; saving is retried until it succeeds; check drover-server and the host',
        );
      });
    }
  }

  return {
    onUpdate,
    close: () => {
      scope.cancel();
      problems.end('Stuck');
      problems.end('Saving');
    },
  };
}

function evaluateApplyEnd(
  run: TfRunContext,
  { verdict, inDoubt, outputs, withheldOutputs, resourceIds = {}, state }: OperationEndUpdate,
): RunEnd {
  const { status } = run;
  if (verdict.kind === 'revoked') {
    return run.isCancelled()
      ? cancelledEnd(run)
      : { phase: 'failed', reason: 'NotStarted', message: `the apply did not start: ${verdict.reason}` };
  }
  if (verdict.kind === 'plan') throw new Error('expected the result of an apply, but got that of a plan');
  const applyVerdict = verdict.verdict;
  const hasBegun = applyVerdict.phase === 'applied' || !('hasNoEffect' in applyVerdict);
  if (hasBegun || state !== undefined) {
    status.enter('saving_state');
    status.set('stateSaved', true);
  }
  const rows = status.get('resources');
  if (rows !== undefined) {
    const isApplied = applyVerdict.phase === 'applied';
    const ended = isApplied ? completeResourceRows(rows) : finalizeResourceRows(rows, inDoubt);
    status.set('resources', withResourceIds(ended, resourceIds));
  }
  if (outputs !== undefined) status.set('outputs', outputs);
  if (withheldOutputs !== undefined) status.set('withheldOutputs', withheldOutputs);
  switch (applyVerdict.phase) {
    case 'applied':
      return { phase: 'applied', reason: 'Applied', message: 'applied' };
    case 'apply_unknown':
      status.set('inDoubt', summarizeInDoubt(inDoubt));
      return applyVerdict;
    case 'failed':
    case 'cancelled': {
      const { phase, reason, message, isPartial } = applyVerdict;
      return { phase, reason, message, ...(isPartial === true && { isPartial }) };
    }
  }
}
