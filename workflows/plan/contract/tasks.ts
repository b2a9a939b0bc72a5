/** The inputs and results of worker activities for plan runs. Part of the plan contract. */
import type { ActivityName } from '../../../api/plan/actions/traits.js';
import type { ApprovalAnswer } from '../../../api/plan/actions/approval-answers.js';
import type {
  ActionAddress,
  ActionBody,
  OutputViews,
  Poll,
  Resume,
  Retry,
  Site,
  PassedValues,
} from '../../../api/plan/snapshot/run.js';
import type {
  ActionOutputs,
  ActionType,
  ApprovalAction,
  ParamOverride,
  Scalar,
  Unreachable,
} from '../../../api/plan/types.js';
import type { UndoRecord } from '../../../api/plan/undo/trace.js';
import type { RecordedContents } from '../../../api/plan/undo/contents.js';
import type { DuplicateOutputField } from '../../../api/plan/undo/lean-outputs.js';
import { expandOutputs } from '../../../api/plan/undo/lean-outputs.js';
import type { EffectSeal, RunIdentity } from '../contract.js';
import type { SteerRequest } from '../../../api/plan/steering/request.js';

/** The input of every action activity. It describes one series of attempts at one action. */
export interface ActionTask {
  run: RunIdentity;
  at: ActionAddress;
  direction: 'forward' | 'undo';
  /** The first round of this series. Each definite failure of an attempt increments the round (S3.8). */
  round: number;
  name: string;
  /** The type to execute. For an undo with a custom rollback, this is the rollback's type. */
  type: ActionType;
  timeoutMs: number;
  totalTimeoutMs?: number;
  /** For a step with emergency settings: the time limit of all its activities together. */
  limitMs?: number | undefined;
  spent?: Spent | undefined;
  /** Defaults to `DEFAULT_RETRY`. */
  retry?: Retry;
  body?: ActionBody;
  /** The parameters that retries changed before the action started, oldest first. They override those in the body. */
  overrides?: ParamOverride[];
  /** The outputs of earlier stages that the action reads. */
  passed?: PassedValues | undefined;
  /** In a `finally` stage: how the other stages ended. */
  runPhase?: string | undefined;
  /** The outputs of other actions that this action reads, by action name. */
  outputs: OutputViews;
  /** The phases that `when` refers to, by action name. */
  phases: Record<string, string>;
  /**
   * The phases of all the workflow's actions, by position (see `packPhases`). Used if `when` iterates over them and
   * there are too many to send by name. The names are in the snapshot.
   */
  packedPhases?: string;
  /**
   * Allows the outcome to omit duplicate object references (see `compactOutputs`). Workflows of earlier releases cannot
   * read that format.
   */
  lean?: true;
  resume?: Resume | undefined;
  /** The stage that runs this finished action again, with the bridge's seal over that (S14.13). */
  repeatedBy?: { stage: number; seal: string };
  /** What `capture` recorded. */
  prior?: PriorRef;
  /** For an undo: what the forward run recorded. */
  forward?: UndoRecord;
  /** For an automatic undo: how long to wait for a workload that it scales. It is part of `timeoutMs`. */
  workloadWaitMs?: number;
  awaitsOnlyStops?: true | undefined;
  /** For the undo of a Plan action: the steps after it restore something. */
  isFollowed?: true | undefined;
  /** For the undo of an action that created a Namespace or CRD. Absent if the bridge could not supply it. */
  contents?: RecordedContents | undefined;
  /** With `at.cluster`: the clusterId of that ManagedCluster. */
  clusterId?: string;
  /** Limits for stopping a Job. Absent in runs started by an earlier release. */
  stop?: StopBounds;
  site?: Site;
  /** Set if the action polls. It then runs on the queue for waits. */
  poll?: Poll;
  /**
   * Set when the task fell back from its site to a regular worker, or was held. The earlier activity may have made
   * attempts, and `progress` is their last heartbeat.
   */
  takenOver?: { progress?: unknown };
  seals?: TaskSeals;
}

/** What the earlier activities of an action have used of its limits. */
export interface Spent {
  failures: number;
  ms: number;
}

/**
 * The failure type of an attempt that timed out and could not stop its work. The workflow then calls `settle`. Its
 * detail is a {@link Spent}.
 */
export const UNSETTLED = 'TimeoutUnsettled';

/** The failure type of an activity whose run is held (S10.12). Its detail has the `takenOver` of the next activity. */
export const HELD = 'HeldAfterRestart';

/** Limits for stopping a Job. */
export interface StopBounds {
  /** How long to wait for the pods after their grace period ends, in milliseconds. */
  waitMs: number;
  /** How many consecutive settle attempts can fail before giving up. Waiting for pods does not count as a failure. */
  tries: number;
  /** Why the task is being settled. Used only in messages. */
  because?: SettleCause;
}

/**
 * Why a task is settled. `interrupted`: it ended without a result. `stageEnded`: its stage was terminated externally.
 */
export type SettleCause = 'cancelled' | 'timedOut' | 'interrupted' | 'stageEnded';

/** A task's seals, in addition to the seal of its run. `workflows/plan/seals/sealed.ts` defines what each covers. */
export interface TaskSeals {
  /** The bridge's seal over `body`. */
  body?: string;
  /** The bridge's seal over a revert step. */
  step?: string;
  /** The seal over `at.cluster` and `clusterId`, from the worker that resolved them. */
  cluster?: string;
  /** Seals over the effects that a rollback within the run undoes, from the workers that produced them. */
  effects?: EffectSeal[];
}

/** One target cluster of a per-cluster action. */
export interface ClusterTarget {
  /** `namespace/name` of the ManagedCluster. */
  cluster: string;
  clusterId: string;
  /** The worker's seal, which prevents the action from running in any other cluster. */
  seal?: string;
}

/** The result for an action that was prevented from starting. */
export type NotStarted =
  | { kind: 'skipped'; reason: string; message: string }
  | {
      kind: 'failed';
      reason: string;
      message: string;
      unreachable?: Unreachable;
      retryCount?: number;
      effect?: 'Unknown';
      outputs?: Pick<ActionOutputs, 'unaccepted'>;
    };

/** The clusters of a per-cluster action, or the reason why it does not start. */
export type TargetsOutcome = { kind: 'clusters'; clusters: ClusterTarget[]; message?: string } | NotStarted;

/**
 * A worker's progress report for a running action: why the last attempt failed and when the next one starts, or what
 * the current attempt is waiting for.
 */
export interface AttemptNote {
  at: ActionAddress;
  message: string;
  /** The number of failed attempts in this series. Absent during the first attempt. */
  retryCount?: number;
  /** The target that does not answer, or null if it answers again. Absent in other notes. */
  unreachable?: Unreachable | null;
}

/** The location of prior state: a key in a Secret that the execution owns. */
export interface PriorRef {
  name: string;
  key: string;
  digest: string;
}

export type ActionOutcome = { spent?: Spent } & (
  | {
      phase: 'Succeeded';
      /** Makes the message a warning. */
      reason?: string;
      message?: string;
      outputs?: ActionOutputs;
      /** Output fields that were omitted as duplicates (see `compactOutputs`). */
      same?: DuplicateOutputField[];
      /** The seal over the effect that the outputs describe. */
      seal?: string;
      round: number;
      retryCount: number;
    }
  | {
      phase: 'Skipped';
      reason: string;
      message: string;
      /** For an undo that has kept an object or a resource. */
      outputs?: ActionOutputs;
      round: number;
      retryCount: number;
    }
  | {
      phase: 'Failed';
      reason: string;
      message: string;
      outputs?: ActionOutputs;
      same?: DuplicateOutputField[];
      seal?: string;
      /** Whether the action took effect. */
      effect: 'Done' | 'None' | 'Unknown';
      unreachable?: Unreachable;
      round: number;
      retryCount: number;
    }
);

export type CaptureOutcome =
  | { kind: 'captured'; prior: PriorRef }
  /** Nothing to record: the rendered operation is Create. */
  | { kind: 'none' }
  | NotStarted;

/** The input of `cleanUp`, which deletes a hook's objects. */
export interface CleanupTask extends ActionTask {
  /** `before`: delete leftovers that conflict with what the action creates. `after`: delete what the action created. */
  moment: 'before' | 'after';
  /** For `after`: the action's outputs. */
  made?: ActionOutputs;
  /** The worker's seal over the effect that `made` describes. */
  madeSeal?: string;
}

export type CleanupOutcome =
  | {
      kind: 'done';
      message?: string;
      /** The entries of `accept` for the objects that were kept. */
      unaccepted?: string[];
      /** Leftovers that were deleted but may still be running. */
      stopUnconfirmed?: string[];
    }
  | NotStarted;

/** The parameters of a step that workflow code runs itself, or the reason why the action does not start. */
export type StepDecision =
  | { kind: 'timer'; ms: number }
  /** The condition of a Plan or Terraform action holds. */
  | { kind: 'nested' }
  | {
      kind: 'approval' | 'approvalWithInputs';
      inputs?: ApprovalAction['inputs'];
      message: string;
      approvers: ApprovalAction['approvers'];
      quorum: number;
      excludeRequester: boolean;
      /** Absent if there is no timeout. */
      timeoutMs?: number;
      defaultOutcome: 'Reject' | 'Approve';
    }
  | { kind: 'skipped'; reason: string; message: string }
  | { kind: 'failed'; reason: string; message: string };

/** Input of `evaluate`: a stage's `when`. */
export interface EvaluateTask {
  run: RunIdentity;
  /** Index of the stage. Absent in tasks from an earlier release. */
  stage?: number;
  expression: string;
  runPhase?: string | undefined;
  /** Absent if they are too large to send, in which case they are read from the snapshot. */
  params?: Record<string, Scalar>;
  /** The `params` that the condition also reads as a boolean or number (S2.15). */
  untyped?: string[];
  /** The stage phases that the condition refers to, by name. */
  phases: Record<string, string>;
  /** Phases of all stages, by position, as {@link ActionTask.packedPhases}. */
  packedPhases?: string;
}

export type EvaluateOutcome = { value: boolean } | { error: string };

/** The input of the `vouch` activity: an approval answer to verify. */
export interface VerifyAnswerTask {
  run: RunIdentity;
  /** Index of the stage. */
  stage: number;
  answer: ApprovalAnswer;
}

/** The input of the `verifyRequest` activity. */
export interface VerifyRequestTask {
  run: RunIdentity;
  /** Index of the stage. Absent for the run's parent workflow. */
  stage?: number | undefined;
  request: SteerRequest;
}

export type VerifyAnswerOutcome = { kind: 'vouched' } | { kind: 'refused'; message: string };

/** One activity for each action type that workflow code does not run itself. */
export type ActionActivities = Record<ActivityName, (task: ActionTask) => Promise<ActionOutcome>>;

export interface WorkerActivities extends ActionActivities {
  /** Evaluates `when` and substitutes the placeholders of a step that workflow code runs itself. */
  decide: (task: ActionTask) => Promise<StepDecision>;
  /** Evaluates `when` for a per-cluster action and resolves its clusters. */
  targets: (task: ActionTask) => Promise<TargetsOutcome>;
  /** Records the state before the effect. */
  capture: (task: ActionTask) => Promise<CaptureOutcome>;
  /** Deletes a hook's objects before or after it runs (`hookCleanup`). */
  cleanUp: (task: CleanupTask) => Promise<CleanupOutcome>;
  /** Finds the effect of an attempt that ended without an outcome, stops it and reports the result. */
  settle: (task: ActionTask) => Promise<ActionOutcome>;
  /** Ends once the task's run is no longer held. */
  awaitRelease: (task: ActionTask) => Promise<void>;
  /** Shows that a worker is alive and reaches the management cluster. */
  siteHeartbeat: () => Promise<{ attempts: number }>;
  evaluate: (task: EvaluateTask) => Promise<EvaluateOutcome>;
  /** Verifies that the bridge sent an answer. It is a local activity, so only a worker can supply the result. */
  vouch: (task: VerifyAnswerTask) => Promise<VerifyAnswerOutcome>;
  /** Verifies that the bridge sent a request to steer the run. It is also a local activity. */
  verifyRequest: (task: VerifyRequestTask) => Promise<VerifyAnswerOutcome>;
}

/** Restores the output fields that an activity omitted to keep its result small. */
export function expandOutcome(outcome: ActionOutcome): ActionOutcome {
  if (outcome.phase === 'Skipped' || outcome.outputs === undefined) return outcome;
  const { same, outputs, ...rest } = outcome;
  return { ...rest, outputs: expandOutputs({ outputs, ...(same !== undefined && { same }) }) };
}
