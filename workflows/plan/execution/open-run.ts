import { CancellationScope, defineQuery, setCurrentDetails, setHandler } from '@temporalio/workflow';
import { isTerminalItem } from '../../../api/core/phase.js';
import { pendingStage, lastOrderOf } from '../../../api/plan/progress.js';
import type { StageStatus } from '../../../api/plan/types.js';
import { listenForCancel } from '../../core/cancel.js';
import type { CancelRecord } from '../../core/contract.js';
import { createOutbox } from '../../core/outbox.js';
import type { Outbox } from '../../core/outbox.js';
import { now } from '../../core/outcome.js';
import type { Cause } from '../../core/outcome.js';
import { withoutWorkflows } from '../stage/changes.js';
import { createChildren } from './children.js';
import { QUERIES } from '../contract.js';
import type { RunInput, RunProgress } from '../contract.js';
import type { StageUpdate } from '../contract/updates.js';
import { listenForRunNotes } from '../action/notes.js';
import type { RunContext } from './run-context.js';
import { startRunMirror } from '../run-mirror.js';
import type { RunContent, RunMirror } from '../run-mirror.js';
import { createAuditTrail } from '../audit-trail.js';
import type { AuditTrail } from '../audit-trail.js';
import { createRunSteering } from './run-steering.js';

export const progressQuery = defineQuery<RunProgress>(QUERIES.progress);

/** A run in progress, with the state needed to finish it. */
export interface OpenRun {
  context: RunContext;
  mirror: RunMirror;
  /** Stages whose final status is not yet known to be written. */
  outbox: Outbox<StageUpdate>;
  /** Workflow IDs of all children that the run tried to start. */
  begun: ReadonlySet<string>;
  trail: AuditTrail;
  /** The run-level status fields. */
  shown: RunLevelStatus;
}

interface RunLevelStatus extends Pick<RunContent, 'holdUntil' | 'preflight'> {
  phase: RunProgress['phase'];
  startTime: string;
  message: string | undefined;
  cancelRequest: CancelRecord | undefined;
}

/**
 * Initializes a run: the initial stage statuses, the mirror and all handlers. Call it before the first await, inside a
 * non-cancellable scope.
 *
 * @param root the workflow's root scope
 */
export function openRun(input: RunInput, startTime: string, root: CancellationScope): OpenRun {
  const { run } = input;
  const stages = initialStages(input);
  const outbox = createOutbox<StageUpdate>();
  const runStatus: RunLevelStatus = {
    phase: 'Running',
    startTime,
    message: undefined,
    cancelRequest: undefined,
  };
  const forward = new CancellationScope();
  const rollback = new CancellationScope();
  const closing = new CancellationScope();
  const trail = createAuditTrail(() => mirror.touch());
  const mirror = startParentMirror(input, { outbox, runStatus, trail });
  const announce = (message: string | undefined): void => {
    runStatus.message = message;
    mirror.touch();
  };
  const { runChild, begun, force, steer } = createChildren({
    plan: run.plan.name,
    stages,
    onPace: mirror.setPace,
    onCancelled: ({ via, reason, requestedBy }) => {
      cancellation.accept(
        { ...(reason !== undefined && { reason }), ...(requestedBy !== undefined && { requestedBy }) },
        via,
      );
    },
  });
  let isUndoPlanned = false;
  const cancellation = listenForCancel(root, ({ forced, preempted, leave, record }) => {
    runStatus.cancelRequest = record;
    forward.cancel();
    // A drill must not end the maintenance window of the real run that has stopped it.
    if (forced || record?.via === 'Preemption' || leave.length > 0) closing.cancel();
    // An undo that has begun has already planned its steps.
    const mustYield = leave.length > 0 && (run.operation === 'Revert' || isUndoPlanned);
    if (forced || mustYield) {
      rollback.cancel();
      force(record, preempted || mustYield);
    }
    announce(`cancelling${record?.reason === undefined ? '' : `: ${record.reason}`}`);
  });
  setHandler(progressQuery, () => {
    const { phase } = runStatus;
    return { phase, startTime, stages, ...runLevelFields(runStatus) };
  });
  let order = lastOrderOf(input.stages.flatMap(({ carried }) => carried ?? []));
  const settle = createStageRecorder({ stages, outbox, announce, touch: mirror.touch });
  const context: RunContext = {
    input,
    stages,
    forward,
    rollback,
    closing,
    isCancelled: () => runStatus.cancelRequest !== undefined,
    cancelRequest: () => runStatus.cancelRequest,
    beginUndo: () => {
      isUndoPlanned = true;
      context.steering.beginUndo();
    },
    inUse: () => cancellation.leave,
    cancel: (reason, via) => cancellation.accept({ reason }, via),
    steering: createRunSteering({ input, stages, scope: forward, trail, forward: steer }),
    show: (fields) => {
      Object.assign(runStatus, fields);
      mirror.touch();
    },
    vouchers: new Map(),
    nextOrder: () => (order += 1),
    announce,
    settle,
    mirrorOptions: mirror.options,
    skip: (index, cause) => {
      const status = stages[index];
      if (status !== undefined) settle(index, skipStage(status, cause, now()));
    },
    runChild,
  };
  return { context, mirror, outbox, begun, trail, shown: runStatus };
}

function startParentMirror(
  input: RunInput,
  { outbox, runStatus, trail }: { outbox: Outbox<StageUpdate>; runStatus: RunLevelStatus; trail: AuditTrail },
): RunMirror {
  let sentPreflight: RunContent['preflight'];
  const mirror = startRunMirror({
    run: input.run,
    from: 'run',
    options: input.mirror,
    collect: () => {
      const batch = outbox.take();
      if (outbox.hasUnsent()) mirror.touch();
      const { holdUntil, preflight } = runStatus;
      return {
        stages: batch,
        ...runLevelFields(runStatus),
        ...trail.takeNew(),
        ...(holdUntil !== undefined && { holdUntil }),
        ...(preflight !== sentPreflight && { preflight }),
      };
    },
    sent: (content) => {
      outbox.acknowledge(content.stages);
      sentPreflight ??= content.preflight;
    },
  });
  return mirror;
}

const runLevelFields = ({
  message,
  cancelRequest,
}: RunLevelStatus): Pick<RunContent, 'message' | 'cancelRequest'> => ({
  ...(message !== undefined && { message }),
  ...(cancelRequest !== undefined && { cancelRequest }),
});

/**
 * Returns the function that records a stage's final status. While a terminated stage is being settled, the run's
 * message shows what that is waiting for.
 */
function createStageRecorder(run: {
  stages: StageStatus[];
  outbox: Outbox<StageUpdate>;
  announce: (message: string) => void;
  touch: () => void;
}): RunContext['settle'] {
  const { stages, outbox, announce, touch } = run;
  /** Whether the run's message currently shows a note about settling. */
  let isShowingNote = false;
  listenForRunNotes((text) => {
    isShowingNote = true;
    announce(text);
  });
  return (index, status, detail, settled = []) => {
    stages[index] = status;
    outbox.put({
      index,
      status: detail === 'told' ? withoutWorkflows(status) : status,
      ...(detail !== undefined && { [detail]: true }),
      ...(settled.length > 0 && { settled }),
    });
    setCurrentDetails(describeStages(stages));
    if (isShowingNote && detail === 'interrupted') {
      isShowingNote = false;
      announce(`the unfinished work of stage "${status.name}" is settled`);
    }
    touch();
  };
}

/** A stage to undo gets its status from `undo`, because `undoStatuses` has only its name. */
function initialStages({ stages, undo, undoStatuses }: RunInput): StageStatus[] {
  const planned = new Map(undo.map((stage) => [stage.index, stage.status]));
  return undoStatuses?.map((status, index) => planned.get(index) ?? status) ?? stages.map(pendingStage);
}

function skipStage(status: StageStatus, cause: Cause, at: string): StageStatus {
  const skipped = { phase: 'Skipped', reason: cause.reason, message: cause.message, completionTime: at };
  return {
    ...status,
    ...skipped,
    workflowExecutions: status.workflowExecutions?.map((workflow) =>
      isTerminalItem(workflow.phase)
        ? workflow
        : {
            ...workflow,
            ...skipped,
            actionStatuses: workflow.actionStatuses?.map((action) =>
              isTerminalItem(action.phase) ? action : { ...action, ...skipped },
            ),
          },
    ),
  };
}

/** Formats the run's details for the Web UI, one line per stage. They add nothing to the history. */
const describeStages = (stages: readonly StageStatus[]): string =>
  stages
    .map(
      (stage) =>
        `- **${stage.name}** ${stage.phase}${stage.reason === undefined ? '' : ` (${stage.reason})`}`,
    )
    .join('\n');
