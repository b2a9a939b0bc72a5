import { CancellationScope, condition } from '@temporalio/workflow';
import { now } from '../core/outcome.js';
import type { OperationEndNews, OperationNews } from './contract-activities.js';
import { runOperation } from './operations.js';
import { stageOfStep } from './phases.js';
import type { RunEnd } from './phases.js';
import { briefDoubts, movedRows, settledRows } from './resources.js';
import { cancelledEnd, pinOf } from './run-context.js';
import type { RunContext } from './run-context.js';

/** Applies the plan, once and never again. */
export async function applyPlan(run: RunContext): Promise<RunEnd> {
  const { status } = run;
  status.enter('restoring_plan');
  const watch = createWatch(run);
  const end = await runOperation(run, { kind: 'apply' }, watch.news).finally(watch.close);
  return judgeEnd(run, end);
}

/** Takes over what an apply tells while it goes on, and says when it takes too long to stop, or to save (T7.7, T8.6). */
function createWatch(run: RunContext): { news: (news: OperationNews) => void; close: () => void } {
  const { status, times, trouble } = run;
  const scope = new CancellationScope();
  let isStopping = false;
  let isApplying = false;
  let isSaving = false;

  const after = (ms: number, summary: string, then: () => void): void => {
    scope.run(() => condition(() => false, ms, { summary })).then(then, () => undefined);
  };

  /** The engine was interrupted, by a person or by its runner. */
  function stopping(): void {
    if (isStopping) return;
    isStopping = true;
    if (run.state.operation !== undefined) run.state.operation.interruptedAt ??= now();
    after(times.stuck, 'waits for the interrupted engine', () => {
      trouble.begin(
        'Stuck',
        'the engine was interrupted and does not end. It may be waiting for a resource; if it never ends, kill it: what it did is then not known',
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
      after(times.remind, 'waits for the state', () => {
        trouble.begin(
          'Saving',
          'the engine has ended, and its state is not saved yet: it is tried again until it is; see drover-server and the host',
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

/** What an apply has come to. */
function judgeEnd(run: RunContext, { verdict, inDoubt, outputs, state }: OperationEndNews): RunEnd {
  const { status } = run;
  if (verdict.kind === 'revoked') {
    return run.isCancelled()
      ? cancelledEnd(run)
      : { phase: 'failed', reason: 'NotStarted', message: `the apply was not begun: ${verdict.reason}` };
  }
  if (verdict.kind === 'plan') throw new Error('a plan instead of an apply');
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
