import { condition, defineSignal, setHandler } from '@temporalio/workflow';
import type { CancellationScope } from '@temporalio/workflow';
import type { StageStatus, WorkflowExecutionStatus } from '../../../api/plan/types.js';
import { isPatched } from '../../core/patches.js';
import { PLAN_SIGNALS } from '../contract.js';
import type { Resolution, StageRunInput } from '../contract.js';
import type { MirrorUpdate } from '../contract/updates.js';
import { resolveFailures, skipsFailedApprovals, UNKNOWN_USER } from './failure-decision.js';
import { cutText } from '../../../api/core/text.js';
import { buildIntervention, MAX_REASON_LENGTH, stateChanged } from '../../../api/plan/steering/request.js';
import type { SteerRequest, SteerResult } from '../../../api/plan/steering/request.js';
import { checkSkippable, listFailedActions } from '../../../api/plan/steering/targets.js';
import { now } from '../../core/outcome.js';
import type { AuditTrail } from '../audit-trail.js';

/** Unsealed decisions for a stage that waits after a failure. They count only if the plan asks for that (O1.10). */
export const retrySignal = defineSignal<[Resolution?]>(PLAN_SIGNALS.retry);
export const skipSignal = defineSignal<[Resolution?]>(PLAN_SIGNALS.skip);
export const abortSignal = defineSignal<[Resolution?]>(PLAN_SIGNALS.abort);

/** The limit per stage, across all its pauses (S4.12). */
const MAX_REMINDERS = 100;

/** A workflow's wait for a decision. */
interface FailureWait {
  message: string;
  since: string;
  decision?: SteerRequest;
}

export interface PauseSetup {
  input: StageRunInput;
  status: StageStatus;
  trail: AuditTrail;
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
  /** Ends a workflow's wait with a retry, skip or abort. */
  decide: (workflow: WorkflowExecutionStatus, request: SteerRequest) => SteerResult;
}

const EFFECTS: Partial<Record<SteerRequest['verb'], string>> = {
  retry: 'the failed actions run again',
  skip: 'the failed actions are skipped',
  abort: 'the workflow fails',
};

/** Tracks the workflows that wait for a decision. */
export function createPauses(setup: PauseSetup): Pauses {
  const { stage, bounds } = setup.input;
  const waiting = new Map<WorkflowExecutionStatus, FailureWait>();
  // Counts pauses and reminders, so that each is reported once.
  let reminder = 0;
  const decide: Pauses['decide'] = (workflow, request) => {
    const entry = waiting.get(workflow);
    if (entry === undefined || entry.decision !== undefined)
      return stateChanged('another request has already answered this failure');
    entry.decision = request;
    const repeats = request.repeat === undefined ? '' : `, and so do these: ${request.repeat.join(', ')}`;
    return {
      result: 'Applied',
      message: `${EFFECTS[request.verb] ?? ''}${repeats}`,
      waitingSince: entry.since,
    };
  };
  listenForUnsealedDecisions(setup, decide);

  return {
    decide,
    current: () => {
      const messages = [...waiting.values()].map((entry) => entry.message);
      return messages.length === 0
        ? undefined
        : { stage: stage.name, message: messages.join('; '), reminder };
    },
    async wait(workflow) {
      const entry: FailureWait = { message: workflow.message ?? '', since: now() };
      waiting.set(workflow, entry);
      reopen(workflow, `paused: ${entry.message}; retry, skip or abort`);
      const decided = (): boolean => entry.decision !== undefined || setup.scope.consideredCancelled;
      while (!decided()) {
        reminder += 1;
        setup.touch();
        // Every reminder adds to the history. After the limit, the pause is visible only in status.
        if (reminder >= MAX_REMINDERS && isPatched('reminders-bounded')) await condition(decided);
        else await condition(decided, bounds.pauseReminderMs, { summary: 'waiting for a decision' });
      }
      waiting.delete(workflow);
      delete workflow.message;
      setup.touch();
      const { decision } = entry;
      if (decision === undefined || decision.verb === 'abort') return 'end';
      resolveFailures(workflow, decision);
      return 'again';
    },
  };
}

/** An unsealed decision applies to every workflow in the stage that is waiting when it arrives. */
function listenForUnsealedDecisions({ input, status, trail }: PauseSetup, decide: Pauses['decide']): void {
  let count = 0;
  const handlerFor = (verb: 'retry' | 'skip' | 'abort') => (resolution?: Resolution) => {
    if (input.steering?.ignoresSignals === true) return;
    if (verb !== 'abort' && input.steering?.requireAuthorization === true) return;
    const reason = readText(resolution?.reason);
    const user = readText(resolution?.requestedBy) ?? UNKNOWN_USER;
    for (const [index, workflow] of (status.workflowExecutions ?? []).entries()) {
      const rules = { skipsFailedApprovals: skipsFailedApprovals(input) };
      if (verb === 'skip' && checkSkippable(listFailedActions(workflow), rules) !== undefined) continue;
      const at = `${input.stage.index}/${index}`;
      const id = `signal/${at}/${Date.now()}/${count}`;
      const request = { id, verb, at, user, verified: false, time: now(), reason };
      const outcome = decide(workflow, request);
      if (!('result' in outcome)) continue;
      count += 1;
      trail.record(buildIntervention(request, outcome));
    }
  };
  setHandler(retrySignal, handlerFor('retry'));
  setHandler(skipSignal, handlerFor('skip'));
  setHandler(abortSignal, handlerFor('abort'));
}

/** A signal can have any argument, and status accepts only text. */
const readText = (value: unknown): string | undefined =>
  typeof value === 'string' ? cutText(value, MAX_REASON_LENGTH, '…') : undefined;

function reopen(workflow: WorkflowExecutionStatus, message: string): void {
  workflow.phase = 'Running';
  workflow.message = message;
  delete workflow.completionTime;
  delete workflow.duration;
  delete workflow.reason;
}
