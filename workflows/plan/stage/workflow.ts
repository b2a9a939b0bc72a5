import type { CancellationScope } from '@temporalio/workflow';
import { isTerminalItem } from '../../../api/core/phase.js';
import { DECISION_NEEDED } from '../../../api/plan/reasons/properties.js';
import { countExtraClusterActions } from '../../../api/plan/snapshot/parts.js';
import type { StageStatus, WorkflowExecutionStatus } from '../../../api/plan/types.js';
import type { RefreshSignals } from '../../core/refresh-signals.js';
import type { Cause } from '../../core/outcome.js';
import type { Approvals } from './approvals.js';
import type { StageChanges } from './changes.js';
import type { StageRunInput } from '../contract.js';
import { closeWorkflow, skipWorkflow } from '../action/outcome.js';
import type { Pauses } from './pause.js';
import type { RunMirror } from '../run-mirror.js';
import type { SiteWatches } from '../action/site-watch.js';
import { RUN_CANCELLED } from './outcome.js';
import type { SealStore } from '../seals/seal-store.js';
import { runActions } from './workflow-runner.js';
import type { WorkflowRunner } from '../action/work.js';
import type { AuditTrail } from '../audit-trail.js';
import type { ActionSteering } from './steering.js';
import type { WriteGuard } from './write-guard.js';
import { isClosedGate } from '../action/missing-approval.js';

const SIBLING_FAILED: Cause = {
  reason: 'StageFailed',
  message: 'another workflow of the stage failed before it',
};

export interface StageContext {
  input: StageRunInput;
  /** Mutated in place. */
  status: StageStatus;
  /** The scope for all work that a cancel interrupts. */
  forward: CancellationScope;
  /** The scope for work that only a preemption interrupts. */
  shield: CancellationScope;
  sites: SiteWatches;
  changes: StageChanges;
  mirror: RunMirror;
  pauses: Pauses;
  steering: ActionSteering;
  guard: WriteGuard;
  trail: AuditTrail;
  approvals: Approvals;
  refreshes: RefreshSignals;
  vouchers: SealStore;
  state: {
    cancelled: boolean;
    /** A workflow has failed, so the stage starts no more workflows. */
    stopping: boolean;
    /** The completion order of the last action that ended. */
    order: number;
  };
}

/** Runs one of the stage's workflows to completion, including pauses, or skips it if the stage is stopping. */
export async function runWorkflow(stage: StageContext, index: number): Promise<void> {
  const { input, status, forward, changes, mirror, pauses, state } = stage;
  const { failurePolicy, workflows } = input.stage;
  const workflow = status.workflowExecutions?.[index];
  const definition = workflows[index];
  if (workflow === undefined || definition === undefined) throw new Error(`no workflow ${index}`);
  // A continuation has carried it over.
  if (isTerminalItem(workflow.phase)) return;
  const markActions = (): void =>
    workflow.actionStatuses?.forEach((_, action) => changes.mark(index, action));
  const stopCause = (): Cause => (state.cancelled ? RUN_CANCELLED : SIBLING_FAILED);
  if (forward.consideredCancelled || state.stopping) {
    skipWorkflow(workflow, stopCause());
    markActions();
    mirror.touch();
    return;
  }
  const wholeOutputs: WorkflowRunner['wholeOutputs'] = new Map();
  for (;;) {
    await forward.run(() =>
      runActions({
        run: input.run,
        stage: input.stage.index,
        index,
        input: definition,
        status: workflow,
        wholeOutputs,
        bounds: input.bounds,
        shield: stage.shield,
        sites: stage.sites,
        approvals: stage.approvals,
        steering: stage.steering,
        guard: stage.guard,
        refreshes: stage.refreshes,
        vouchers: stage.vouchers,
        clustersLeft: () =>
          (input.clustersLeft ?? Number.POSITIVE_INFINITY) - countExtraClusterActions([status]),
        changed: (action) => {
          changes.mark(index, action);
          mirror.touch();
        },
        nextOrder: () => (state.order += 1),
        stopCause,
      }),
    );
    closeWorkflow(workflow);
    if (!shouldPause(stage, workflow)) break;
    const decision = await pauses.wait(workflow);
    stage.guard.expire();
    // A user's decision can change any action.
    markActions();
    if (decision === 'end') {
      closeWorkflow(workflow);
      break;
    }
  }
  changes.mark(index);
  mirror.touch();
  if (workflow.phase !== 'Failed' || state.cancelled) return;
  if (failurePolicy !== 'Continue' || isClosedGate(workflow)) state.stopping = true;
  if (failurePolicy === 'FailFast') forward.cancel();
}

const shouldPause = ({ input, forward, state }: StageContext, workflow: WorkflowExecutionStatus): boolean =>
  workflow.phase === 'Failed' &&
  input.pauseOnFailure &&
  // A retry would repeat the action without the verb `override`.
  workflow.actionStatuses?.some(({ reason }) => reason === DECISION_NEEDED) !== true &&
  input.stage.failurePolicy !== 'Continue' &&
  !forward.consideredCancelled &&
  !state.stopping;
