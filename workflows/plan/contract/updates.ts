/** The status updates that plan runs send. Part of the plan contract. */
import type { ReadBackVerdict } from '../../../api/plan/read-back/types.js';
import type { EndReason } from '../../../api/plan/reasons/properties.js';
import type {
  ActionStatus,
  DRPlanExecutionStatus,
  Intervention,
  StageStatus,
  Unreachable,
  WorkflowExecutionStatus,
} from '../../../api/plan/types.js';
import type { CancelRecord, MirrorEnvelope } from '../../core/contract.js';
import type { RunIdentity } from '../contract.js';
import type { ActionOutcome } from './tasks.js';

export interface StageUpdate {
  index: number;
  status: StageStatus;
  /**
   * The stage was terminated externally and its details are lost. The bridge keeps the workflows and actions already in
   * status and closes the unfinished ones with reason `Interrupted`: running items become Failed, and pending items
   * become Skipped.
   */
  interrupted?: true;
  /** With `interrupted`: the settled outcomes of unfinished actions. */
  settled?: SettledAction[];
  /** With `interrupted`: actions that the bridge found had started, even if status does not show it. */
  begun?: { workflow: number; action: number }[];
  /** With `interrupted`: outcomes that the bridge found for finished actions, even if status does not show them. */
  ended?: SettledAction[];
  /** The workflows that changed since this source's last update. If set, `status` omits its workflows. */
  changes?: WorkflowChange[];
  /** `status` omits its workflows, because the stage's own updates have already written them all. */
  told?: true;
}

/** The outcome of an action whose stage ended before it did. */
export interface SettledAction {
  workflow: number;
  action: number;
  outcome: ActionOutcome;
}

/** A changed workflow of a stage. */
export interface WorkflowChange {
  index: number;
  /** Without its actions. */
  status: WorkflowExecutionStatus;
  actions: { index: number; status: ActionStatus }[];
}

/** A status update for part of a run. */
export interface MirrorUpdate {
  run: RunIdentity;
  /** The source: `run` for the parent workflow, or the index of a stage. */
  from: 'run' | number;
  /** Increases with every update from the same source. */
  sequence: number;
  /** The stages that changed. A stage's final update has a terminal phase. */
  stages: StageUpdate[];
  /** Sent only by the parent workflow. */
  message?: string;
  /** Set while a stage waits for a user's decision. `reminder` increases with every reminder. */
  paused?: { stage: string; message: string; reminder: number };
  cancelRequest?: CancelRecord;
  /** The results of requests since this source's last update. */
  interventions?: Intervention[];
  /**
   * The current step of a rollback within the run, which status does not show otherwise. Sent only when its target
   * stops or starts answering, and on a preemption.
   */
  undoing?: { at: string; action: string; unreachable?: Unreachable; isPreempted?: true };
  /** Sent by the parent workflow while a drill holds its result. */
  holdUntil?: string;
  preflight?: DRPlanExecutionStatus['preflight'];
}

/** The result of a drill's clean-up, as the reason and message of the `CleanedUp` condition (O4.7). */
export interface CleanUpResult {
  reason: 'Undone' | 'RequestsNotUndone' | 'DrillLeftovers' | 'LeftToParent';
  message: string;
}

/** A run's final update. */
export interface FinishUpdate {
  run: RunIdentity;
  /** The Temporal run ID. After a reset, it differs from the ID of the run that was started. */
  runId?: string;
  sequence: number;
  phase: 'Succeeded' | 'Failed' | 'Cancelled';
  reason: EndReason;
  message: string;
  startTime: string;
  completionTime: string;
  /** Stages whose final state has not been mirrored yet. */
  stages: StageUpdate[];
  cancelRequest?: CancelRecord;
  /** The results of all requests. */
  interventions?: Intervention[];
  preflight?: DRPlanExecutionStatus['preflight'];
  /** For a run that was refused: the entries that its `accept` lacks. */
  unaccepted?: string[] | undefined;
  /** For a fenced drill. */
  cleanUp?: CleanUpResult;
  /** For a Revert: the stage/workflow/action positions that were and were not undone. */
  undone?: string[];
  unreverted?: string[];
  /** Nothing but the work of Jobs is unreverted. */
  leavesOnlyWork?: true;
  /** The positions of the rollback hooks that the run's undo did not finish. */
  unfinishedHooks?: string[] | undefined;
  /** The positions among `undone` whose rollback has missed a pod. */
  undoneElsewhere?: string[] | undefined;
  undoMayRun?: true | undefined;
  /** Set by the bridge: how the targets compare with the run's writes, or with its undo. */
  readBack?: ReadBackVerdict | undefined;
  /** For onFailure: Rollback: whether everything was undone. */
  rolledBack?: {
    complete: boolean;
    /** Nothing but the work of Jobs keeps it from being complete. */
    leavesOnlyWork?: true;
    message: string;
    /**
     * Member clusters (as `namespace/name`) and pods where workloads that the rollback removed may still be running.
     */
    stopUnconfirmed?: string[];
  };
}

/** How a run has ended. */
export type RunEnd = Pick<FinishUpdate, 'phase' | 'reason' | 'message'>;

/** The payload of a run's envelope: an update without the fields that the envelope itself has. */
export type RunMessage<U extends MirrorUpdate | FinishUpdate> = Omit<U, 'from' | 'sequence'>;

/** Wraps a plan run's update in an envelope. The source is `run` or `s<stage index>`. */
export function buildRunEnvelope<C extends object>(
  run: RunIdentity,
  from: MirrorUpdate['from'],
  sequence: number,
  content: C,
): MirrorEnvelope<C & { run: RunIdentity }> {
  const { namespace, name, uid } = run;
  return {
    kind: 'DRPlanExecution',
    object: { namespace, name, uid },
    epoch: 1,
    speaker: from === 'run' ? 'run' : `s${from}`,
    sequence,
    update: { run, ...content },
  };
}
