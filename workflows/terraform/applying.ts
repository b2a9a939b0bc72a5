import { CancellationScope, condition } from '@temporalio/workflow';
import { now } from '../core/outcome.js';
import type { OperationEndNews, OperationNews } from './contract-activities.js';
import { runOperation } from './operations.js';
import { stageOfStep } from './phases.js';
import type { RunEnd } from './phases.js';
import { briefDoubts, movedRows, settledRows } from './resources.js';
import { cancelledEnd, pinOf } from './run-context.js';
import type { RunContext } from './run-context.js';

/** Applies the plan, at most once. */
export async function applyPlan(run: RunContext): Promise<RunEnd> {
  const { status } = run;
  status.enter('restoring_plan');
  const watch = createWatch(run);
  const end = await runOperation(run, { kind: 'apply' }, watch.news).finally(watch.close);
  return judgeEnd(run, end);
}

/**
 * Copies an apply's progress into the status, and raises a problem if stopping or saving the state takes too long
 * (T7.7, T8.6).
 */
function createWatch(run: RunContext): { news: (news: OperationNews) => void; close: () => void } {
  const { status, times, trouble } = run;
  const scope = new CancellationScope();
  let isStopping = false;
  let isApplying = false;
  let isSaving = false;

  const after = (ms: number, summary: string, then: () => void): void => {
    scope.run(() => condition(() => false, ms, { summary })).then(then, () => undefined);
  };

  /** Called when a user or the runner has interrupted the engine. */
  function stopping(): void {
    if (isStopping) return;
    isStopping = true;
    if (run.state.operation !== undefined) run.state.operation.interruptedAt ??= now();
    after(times.stuck, 'waiting for the interrupted engine', () => {
      trouble.begin(
        'Stuck',
        'the engine was interrupted but has not exited. It may be waiting for a resource; if it never exits, kill it, which leaves the outcome of the apply unknown',
      );
    });
  }

  function news({ step, host, moves, isInterrupted }: OperationNews): void {
    if (step === 'applying' && status.place().stage !== 'applying') run.notify('task_applying');
    if (step !== undefined) status.enter(stageOfStep('apply', step));
    if (host !== undefined) status.progress({ host });
    const rows = status.get('resources');
    if (rows !== undefined && moves.length > 0) status.set('resources', movedRows(rows, moves));
    if (step === 'applying' && !isApplying) {
      isApplying = true;
      after(pinOf(run).applyTimeoutMs, 'applyTimeout', stopping);
    }
    if (isInterrupted === true) stopping();
    if (step === 'saving_state' && !isSaving) {
      isSaving = true;
      status.set('stateSaved', false);
      after(times.remind, 'waiting for the state to be saved', () => {
        trouble.begin(
          'Saving',
          'the engine has exited, but its state is not saved yet; saving is retried until it succeeds; check drover-server and the host',
        );
      });
    }
  }

  return {
    news,
    close: () => {
      scope.cancel();
      trouble.end('Stuck');
      trouble.end('Saving');
    },
  };
}

function judgeEnd(run: RunContext, { verdict, inDoubt, outputs, state }: OperationEndNews): RunEnd {
  const { status } = run;
  if (verdict.kind === 'revoked') {
    return run.isCancelled()
      ? cancelledEnd(run)
      : { phase: 'failed', reason: 'NotStarted', message: `the apply did not start: ${verdict.reason}` };
  }
  if (verdict.kind === 'plan') throw new Error('expected the result of an apply, but got that of a plan');
  const judged = verdict.verdict;
  const hasBegun = judged.phase === 'applied' || !('hasNoEffect' in judged);
  if (hasBegun || state !== undefined) {
    status.enter('saving_state');
    status.set('stateSaved', true);
  }
  const rows = status.get('resources');
  if (rows !== undefined) status.set('resources', settledRows(rows, inDoubt));
  if (outputs !== undefined) status.set('outputs', outputs);
  switch (judged.phase) {
    case 'applied':
      return { phase: 'applied', reason: 'Applied', message: 'applied' };
    case 'apply_unknown':
      status.set('inDoubt', briefDoubts(inDoubt));
      return judged;
    case 'failed':
    case 'cancelled': {
      const { phase, reason, message, isPartial } = judged;
      return { phase, reason, message, ...(isPartial === true && { isPartial }) };
    }
  }
}
