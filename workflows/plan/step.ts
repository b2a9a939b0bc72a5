import { ActivityFailure, CancellationScope, CancelledFailure, sleep } from '@temporalio/workflow';
import { formatDuration } from '../../api/core/duration.js';
import type { StepInput } from '../../api/plan/actions/step-input.js';
import { positionOf } from '../../api/plan/undo/undo.js';
import { innermost } from '../core/failure.js';
import type { ActionOutcome, Decision } from './contract-tasks.js';
import { carryOutNested } from './nested-plan.js';
import { helperActivities } from './options.js';
import type { SeriesSetup } from './series.js';

/**
 * Runs an action that waits in the workflow itself (docs/dev/contracts/plans.md#other-types). It holds no worker slot,
 * so it can take days. It always returns an outcome, and a cancel ends it immediately.
 */
export async function carryOutStep(series: SeriesSetup, step: StepInput): Promise<ActionOutcome> {
  if (step.kind === 'plan' || step.kind === 'terraform') return carryOutNested(series, step);
  const { input, task } = series;
  const shielded = <T>(fn: () => Promise<T>): Promise<T> =>
    input.interruptible ? fn() : CancellationScope.nonCancellable(fn);
  const none = { round: task.round, retryCount: 0 };
  try {
    const decision = await decide(series, step);
    switch (decision.kind) {
      case 'skipped':
        return { phase: 'Skipped', reason: decision.reason, message: decision.message, ...none };
      case 'failed':
        return {
          phase: 'Failed',
          reason: decision.reason,
          message: decision.message,
          effect: 'None',
          ...none,
        };
      case 'approval': {
        if (series.approvals === undefined) throw new Error('an approval outside a stage');
        const outcome = await series.approvals.wait(positionOf(task.at), decision, series.say);
        return { ...outcome, ...none };
      }
      case 'timer': {
        const { ms } = decision;
        series.say?.(`waiting until ${new Date(Date.now() + ms).toISOString()}`);
        await shielded(() => sleep(ms));
        return { phase: 'Succeeded', message: `waited ${formatDuration(ms)}`, ...none };
      }
    }
  } catch (error) {
    if (error instanceof CancelledFailure || CancellationScope.current().consideredCancelled) {
      return {
        phase: 'Failed',
        reason: 'Cancelled',
        message: 'cancelled while waiting',
        effect: 'None',
        ...none,
      };
    }
    if (!(error instanceof ActivityFailure)) throw error;
    return {
      phase: 'Failed',
      reason: 'NotDecided',
      message: `cannot determine what to wait for: ${innermost(error)}`,
      effect: 'None',
      ...none,
    };
  }
}

function decide({ task, bounds }: SeriesSetup, step: StepInput): Promise<Decision> | Decision {
  if (step.kind === 'timer' && step.ms !== undefined) return { kind: 'timer', ms: step.ms };
  return helperActivities(`decide: ${task.name}`, { task: { run: task.run }, bounds }).decide(task);
}
