import type { CancellationScope } from '@temporalio/workflow';
import type { EndReason } from '../../../api/plan/reasons/properties.js';
import type { StageStatus } from '../../../api/plan/types.js';
import type { MirrorOptions } from '../../core/contract.js';
import type { Cause } from '../../core/outcome.js';
import type {
  RunInput,
  RunResult,
  StageResult,
  StageRollbackInput,
  StageRunInput,
  StageSeals,
} from '../contract.js';
import type { FinishUpdate, MirrorUpdate, SettledAction } from '../contract/updates.js';
import type { RunSteering } from './run-steering.js';

export interface RunContext {
  input: RunInput;
  /** State of every stage, by index. */
  stages: StageStatus[];
  /** The scope for forward work and for a Revert. Any cancel cancels it. */
  forward: CancellationScope;
  /** The scope for a rollback within the run. Only a cancel with `force` cancels it. */
  rollback: CancellationScope;
  /** The scope for `finally` stages. Only a cancel with `force` and a preemption cancel it. */
  closing: CancellationScope;
  isCancelled: () => boolean;
  /** The request that cancelled the run, if any. */
  cancelRequest: () => MirrorUpdate['cancelRequest'];
  /** A rollback or the clean-up of a drill begins. */
  beginUndo: () => void;
  /** For a drill: the positions that its clean-up must leave to a real run. */
  inUse: () => string[];
  /** Cancels the run on its own behalf. */
  cancel: (reason: string, via: string) => void;
  steering: RunSteering;
  /** Sets run-level fields of status. */
  show: (fields: Pick<MirrorUpdate, 'holdUntil' | 'preflight'>) => void;
  /** The workers' seals for finished stages, by index. A rollback within the run needs them. */
  vouchers: Map<number, StageSeals>;
  /** Allocates the next number in completion order. */
  nextOrder: () => number;
  /** Sets the run's one-line status message. */
  announce: (message: string | undefined) => void;
  /**
   * Records a stage's final status. `interrupted`: the stage's details are lost, so the bridge closes what status
   * already shows. `told`: status already has the details.
   */
  settle: (
    index: number,
    status: StageStatus,
    detail?: 'interrupted' | 'told',
    /** With `interrupted`: the settled outcomes of unfinished actions. */
    settled?: SettledAction[],
  ) => void;
  /** Skips a stage and everything in it that has not ended. */
  skip: (index: number, cause: Cause) => void;
  /** The mirror options for a stage that starts now. */
  mirrorOptions: () => MirrorOptions;
  /** Runs a stage, or its rollback, as a child workflow. */
  runChild: (request: ChildRequest) => Promise<StageResult | InterruptedChild>;
}

/** A child workflow that ended without a result. */
export interface InterruptedChild {
  /** A user-facing explanation. */
  interrupted: string;
  /** The settled outcomes of unfinished actions. Absent if the child started nothing. */
  settled?: SettledAction[];
}

export interface ChildRequest {
  type: string;
  workflowId: string;
  index: number;
  input: StageRunInput | StageRollbackInput;
}

/** A run's result before it is written to status. */
export interface RunConclusion {
  phase: RunResult['phase'];
  reason: EndReason;
  message: string;
  unaccepted?: FinishUpdate['unaccepted'];
  rolledBack?: FinishUpdate['rolledBack'];
  cleanUp?: FinishUpdate['cleanUp'];
  /** The positions that a rollback undid. A later revert skips them. */
  undone?: string[];
  unfinishedHooks?: string[] | undefined;
  undoneElsewhere?: string[] | undefined;
  undoMayRun?: true | undefined;
}
