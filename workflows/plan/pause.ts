import { condition, defineSignal, patched, setHandler } from '@temporalio/workflow';
import type { CancellationScope } from '@temporalio/workflow';
import { isTerminalItem } from '../../api/core/phase.js';
import type { WorkflowExecutionStatus } from '../../api/plan/types.js';
import { PLAN_SIGNALS } from './contract.js';
import type { Resolution, RunBounds } from './contract.js';
import type { MirrorUpdate } from './contract-updates.js';
import { isIntentionalSkip } from './outcome.js';

/** A user's decisions for a paused stage. */
export const retrySignal = defineSignal<[Resolution?]>(PLAN_SIGNALS.retry);
export const skipSignal = defineSignal<[Resolution?]>(PLAN_SIGNALS.skip);
export const abortSignal = defineSignal<[Resolution?]>(PLAN_SIGNALS.abort);

/** The limit per stage, across all its pauses (S4.12). */
const MAX_REMINDERS = 100;
/** Runs started before 0.2 may have sent more reminders. */
const REMINDERS_BOUNDED = 'reminders-bounded';

interface PauseDecision {
  kind: 'retry' | 'skip' | 'abort';
  resolution: Resolution;
}

export interface PauseSetup {
  stage: string;
  bounds: RunBounds;
  /** Cancelling this scope ends every pause. */
  scope: CancellationScope;
  touch: () => void;
}

/** A stage's pauses. Several workflows of a parallel stage can be paused at once. */
export interface Pauses {
  /** The pause to report in status, if any. */
  current: () => MirrorUpdate['paused'];
  /**
   * Waits for a user's decision. `again`: the failed actions are now Pending or Skipped. `end`: the workflow stays
   * failed.
   */
  wait: (workflow: WorkflowExecutionStatus) => Promise<'again' | 'end'>;
}

/** Handles the decision signals. A decision applies to every workflow in the stage that is paused when it arrives. */
export function createPauses(setup: PauseSetup): Pauses {
  const waiting = new Map<WorkflowExecutionStatus, { message: string; ruling?: PauseDecision }>();
  // Counts pauses and reminders, so that each is reported once.
  let reminder = 0;
  const decisionHandler = (kind: PauseDecision['kind']) => (resolution?: Resolution) => {
    for (const entry of waiting.values()) entry.ruling ??= { kind, resolution: resolution ?? {} };
  };
  setHandler(retrySignal, decisionHandler('retry'));
  setHandler(skipSignal, decisionHandler('skip'));
  setHandler(abortSignal, decisionHandler('abort'));

  return {
    current: () => {
      const messages = [...waiting.values()].map((entry) => entry.message);
      return messages.length === 0
        ? undefined
        : { stage: setup.stage, message: messages.join('; '), reminder };
    },
    async wait(workflow) {
      const entry: { message: string; ruling?: PauseDecision } = { message: workflow.message ?? '' };
      waiting.set(workflow, entry);
      reopen(workflow, `paused: ${entry.message}; retry, skip or abort`);
      const decided = (): boolean => entry.ruling !== undefined || setup.scope.consideredCancelled;
      while (!decided()) {
        reminder += 1;
        setup.touch();
        // Every reminder adds to the history. After the limit, the pause is visible only in status.
        if (reminder >= MAX_REMINDERS && patched(REMINDERS_BOUNDED)) await condition(decided);
        else await condition(decided, setup.bounds.pauseReminderMs, { summary: 'waiting for a decision' });
      }
      waiting.delete(workflow);
      delete workflow.message;
      setup.touch();
      const { ruling } = entry;
      if (ruling === undefined || ruling.kind === 'abort') return 'end';
      resolveFailures(workflow, ruling);
      return 'again';
    },
  };
}

function reopen(workflow: WorkflowExecutionStatus, message: string): void {
  workflow.phase = 'Running';
  workflow.message = message;
  delete workflow.completionTime;
  delete workflow.duration;
  delete workflow.reason;
}

/** Retries or skips the failed actions, and resets the actions that were skipped because of them to Pending. */
function resolveFailures(workflow: WorkflowExecutionStatus, { kind, resolution }: PauseDecision): void {
  const by = resolution.requestedBy === undefined ? '' : ` by ${resolution.requestedBy} (not verified)`;
  const why = resolution.reason === undefined ? '' : `: ${resolution.reason}`;
  for (const action of workflow.actionStatuses ?? []) {
    if (!isTerminalItem(action.phase)) continue;
    if (action.phase === 'Failed' && kind === 'skip') {
      action.message = `skipped${by}${why}; it had failed: ${action.message ?? action.reason ?? ''}`;
      action.phase = 'Skipped';
      action.reason = 'SkippedByUser';
    } else if (
      action.phase === 'Failed' ||
      (action.phase === 'Skipped' && !isIntentionalSkip(action.reason))
    ) {
      action.phase = 'Pending';
      delete action.completionTime;
      delete action.reason;
      delete action.message;
    }
  }
}
