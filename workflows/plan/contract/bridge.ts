/** The bridge's activities for plan runs. Part of the plan contract. */
import type { AwaitedStep } from '../../../api/plan/undo/awaited-failovers.js';
import type { ActionInput } from '../../../api/plan/snapshot/run.js';
import type { ActionOutputs, Unreachable } from '../../../api/plan/types.js';
import type { RecordedContents } from '../../../api/plan/undo/contents.js';
import type { RevertReport } from '../../../api/plan/undo/report.js';
import type { MirrorEnvelope, SharedBridgeActivities } from '../../core/contract.js';
import type { RunIdentity } from '../contract.js';
import type { ActionOutcome, ActionTask } from './tasks.js';
import type { FinishUpdate, MirrorUpdate, RunEnd, RunMessage } from './updates.js';

/** The last observed state of a nested plan's execution. */
export type NestedRef = NonNullable<ActionOutputs['planExecutionRef']>;

/** The last observed state of a workspace's run. */
export type NestedRun = NonNullable<ActionOutputs['run']>;

/** The input for one reconcile of a nested plan or a workspace run. */
export interface NestedTask {
  task: ActionTask;
  /** The execution that an earlier reconcile observed. If it is gone, it is not recreated. */
  known?: NestedRef;
  /** Like `known`, for a workspace run. */
  knownRun?: NestedRun;
  /** Stop the existing execution and do not create one. */
  stop?: true;
  /** With `stop`: the cause is the action's timeout, which does not count while the run is held. */
  isTimeout?: true;
  /** With `stop`: also abort a rollback in progress. */
  force?: true;
  /** With `force`: the run goes on without the execution, which must therefore start and undo nothing more. */
  abandon?: true;
}

/** The result of one reconcile. */
export type NestedState =
  | { kind: 'waiting'; ref: NestedRef; message: string; unreachable?: Unreachable }
  | { kind: 'waiting'; run: NestedRun; message: string }
  | { kind: 'ended'; outcome: NestedOutcome };

export type NestedOutcome = WithoutCounts<ActionOutcome>;
type WithoutCounts<T> = T extends unknown ? Omit<T, 'round' | 'retryCount'> : never;

/** The input for one reconcile of the revert of the next earlier attempt. */
export interface AttemptTask extends Pick<NestedTask, 'stop' | 'force'> {
  run: RunIdentity;
  /** What the run has undone itself. It is sent until the attempt's revert exists, which is not created twice. */
  own?: RevertReport | undefined;
}

export interface AttemptState {
  phase: 'Running' | FinishUpdate['phase'];
  message: string;
  unaccepted?: string[] | undefined;
}

/** The work that an externally terminated stage started and did not finish. */
export interface UnfinishedWork {
  /** Tasks of activities that have no outcome. */
  actions: ActionTask[];
  /** Tasks of nested plans, whether or not they have ended. */
  plans: ActionTask[];
}

/** A finished action that an Emergency run repeats. */
export interface Repeat {
  /** Without its body, which the worker reads from the snapshot. */
  input: ActionInput;
  task: Pick<ActionTask, 'at' | 'round' | 'overrides' | 'outputs' | 'phases' | 'packedPhases' | 'repeatedBy'>;
  /** What was undone. */
  detail: string;
}

/** What a run must do about its earlier writes. Empty if they hold, or cannot be read. */
export interface WriteCheck {
  /** Why it must not go on. */
  failure?: string | undefined;
  /** In the order in which they first ran. */
  repeats?: Repeat[];
}

/** Activities that the bridge offers to runs of plans. */
export interface BridgeActivities extends Pick<
  SharedBridgeActivities<MirrorEnvelope<RunMessage<MirrorUpdate>>, never>,
  'mirror'
> {
  /** Records the run's end, and returns it if read-back has changed it (S14.10). Idempotent. */
  finish: (end: MirrorEnvelope<RunMessage<FinishUpdate>>) => Promise<RunEnd | undefined>;
  /** Reads back a run's writes for a stage that has waited for a person or, without a stage, before `finally`. */
  checkWrites: (request: { run: RunIdentity; stage?: number | undefined }) => Promise<WriteCheck>;
  /**
   * Reads the unfinished work from the history of a stage or its rollback. It uses `runId` if given, and otherwise the
   * latest Temporal run that the calling run started.
   */
  unfinished: (ended: { workflowId: string; runId?: string; run?: RunIdentity }) => Promise<UnfinishedWork>;
  /**
   * Reconciles a nested plan's execution or a workspace's run, depending on the action type, and returns its progress.
   * It is level-triggered and idempotent.
   */
  nestedPlan: (request: NestedTask) => Promise<NestedState>;
  /** Reconciles the execution that reverts the next earlier attempt. It is level-triggered and idempotent. */
  revertAttempt: (request: AttemptTask) => Promise<AttemptState>;
  /** Checks whether the applications of a run's Failovers can return. Without a cause, they can. */
  findBlockedReturn: (request: {
    run: RunIdentity;
    steps: AwaitedStep[];
  }) => Promise<{ cause?: string | undefined }>;
  /** Reads what other runs have in the Namespaces and CRDs that an undo would delete. Undefined if that is unknown. */
  findContents: (task: ActionTask) => Promise<RecordedContents | undefined>;
}
