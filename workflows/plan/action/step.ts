import { ActivityFailure, CancellationScope, CancelledFailure, sleep } from '@temporalio/workflow';
import { formatDuration } from '../../../api/core/duration.js';
import type { StepInput } from '../../../api/plan/actions/step-input.js';
import { readsHiddenValue } from '../../../api/plan/snapshot/hidden-values.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { rootCauseMessage } from '../../core/failure.js';
import type { ActionOutcome, StepDecision } from '../contract/tasks.js';
import { runNestedStep } from './nested-plan.js';
import { helperActivities } from '../options.js';
import type { SeriesSetup } from './series.js';

/**
 * Runs an action that waits in the workflow itself (docs/dev/contracts/plans/3-actions.md#other-action-types-and-options). It holds no worker slot,
 * so it can take days. It always returns an outcome, and a cancel ends it immediately.
 */
export async function runWorkflowStep(series: SeriesSetup, step: StepInput): Promise<ActionOutcome> {
  const { input, task } = series;
  const nested = step.kind === 'plan' || step.kind === 'terraform' ? step : undefined;
  // The bridge cannot load a hidden value, so a worker evaluates the condition. No earlier release wrote such values.
  if (nested && !(task.direction === 'forward' && readsHiddenValue(task)))
    return runNestedStep(series, nested);
  const shielded = <T>(fn: () => Promise<T>): Promise<T> =>
    input.interruptible ? fn() : series.controls.shield.run(fn);
  const counts = { round: task.round, retryCount: 0 };
  try {
    const decision = await resolveStep(series, step);
    switch (decision.kind) {
      case 'nested':
        if (nested === undefined) throw new Error('a nested run without its step');
        return runNestedStep(series, nested);
      case 'skipped':
        return { phase: 'Skipped', reason: decision.reason, message: decision.message, ...counts };
      case 'failed':
        return {
          phase: 'Failed',
          reason: decision.reason,
          message: decision.message,
          effect: 'None',
          ...counts,
        };
      case 'approval':
      case 'approvalWithInputs': {
        if (series.approvals === undefined) throw new Error('an approval outside a stage');
        const outcome = await series.approvals.wait(
          {
            at: positionOf(task.at),
            round: task.round,
            fixed: step.kind === 'approval' ? step.values : undefined,
          },
          decision,
          series.report,
        );
        return { ...outcome, ...counts };
      }
      case 'timer': {
        const { ms } = decision;
        series.report?.(`waiting until ${new Date(Date.now() + ms).toISOString()}`);
        await shielded(() => sleep(ms));
        return { phase: 'Succeeded', reason: 'Elapsed', message: `waited ${formatDuration(ms)}`, ...counts };
      }
    }
  } catch (error) {
    if (error instanceof CancelledFailure || CancellationScope.current().consideredCancelled) {
      return {
        phase: 'Failed',
        reason: 'Cancelled',
        message: 'cancelled while waiting',
        effect: 'None',
        ...counts,
      };
    }
    if (!(error instanceof ActivityFailure)) throw error;
    return {
      phase: 'Failed',
      reason: 'NotDecided',
      message: `cannot determine what to wait for: ${rootCauseMessage(error)}`,
      effect: 'None',
      ...counts,
    };
  }
}

function resolveStep({ task, bounds }: SeriesSetup, step: StepInput): Promise<StepDecision> | StepDecision {
  if (step.kind === 'timer' && step.ms !== undefined) return { kind: 'timer', ms: step.ms };
  return helperActivities(`decide: ${task.name}`, { task: { run: task.run }, bounds }).decide(task);
}
