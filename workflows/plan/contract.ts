/**
 * The contract between components for plan runs: names and IDs, a run's identity, and workflow inputs and results. It
 * must run in Temporal's sandbox, as must its other parts: `contract/tasks.ts` (worker activities),
 * `contract/updates.ts` (status updates) and `contract/bridge.ts` (bridge activities).
 */
import { SHARED_REVISION } from '../../api/core/release.js';
import type { Nesting } from '../../api/plan/order/nesting.js';
import { originalNameOf } from '../../api/plan/runs/copy-name.js';
import type { EndReason } from '../../api/plan/reasons/properties.js';
import type { StageInput, UndoStageInput } from '../../api/plan/snapshot/run.js';
import type { DrillFence, Intervention, StageStatus } from '../../api/plan/types.js';
import type { EffectTrace } from '../../api/plan/undo/trace.js';
import type { CancelRecord, EffectBounds, MirrorOptions, MirrorPace } from '../core/contract.js';
import type { RevertChoices } from '../../api/plan/undo/undo.js';

/** Temporal workflow types (S6.1). */
export const WORKFLOW_TYPES = {
  execution: 'drPlanExecution',
  stage: 'drStage',
  stageRollback: 'drStageRollback',
  stageSettlement: 'drStageSettlement',
} as const;

/** Signals specific to plan runs. */
export const PLAN_SIGNALS = {
  retry: 'retry',
  skip: 'skip',
  abort: 'abort',
  /** Sent to a run with a `SteerRequest`. The run forwards it to its stages. */
  steer: 'steer',
  /** Sent to a stage with an `ApprovalAnswer`. */
  answer: 'answer',
  /** Sent with an `AttemptNote` to a stage, its rollback or the run that settles them. It is only displayed. */
  note: 'note',
} as const;

/**
 * Query names. On a run, `progress` returns a {@link RunProgress}. On a settlement, `waitsFor` returns a description of
 * what it is waiting for, if anything.
 */
export const QUERIES = { progress: 'progress', waitsFor: 'waitsFor' } as const;

/** Search attributes of a run, all of type Keyword. */
export const SEARCH_ATTRIBUTES = ['DrCluster', 'DrNamespace', 'DrPlan', 'DrOperation', 'DrPhase'] as const;

export const stageWorkflowId = (runId: string, stage: number): string => `${runId}/s${stage}`;
export const rollbackWorkflowId = (runId: string, stage: number): string => `${runId}/r${stage}`;
/** The ID of the workflow that settles a stage or rollback whose run was terminated externally. */
export const settlementWorkflowId = (stageId: string): string => `${stageId}${SETTLEMENT_SUFFIX}`;

export const SETTLEMENT_SUFFIX = '/settle';

/** Called `operationType` in bcs-drplan-controller. */
export type PlanOperation = 'Execute' | 'Revert';

/** The location of a run's snapshot: `parts` ControllerRevisions named `name`, `name-1` and so on. */
export interface SnapshotRef {
  name: string;
  namespace: string;
  /** SHA-256 of the snapshot's canonical JSON, hex. */
  digest: string;
  /** Absent in a reference from status. The first part has the number too. */
  parts?: number;
}

/** The executions that a run continues (S9.4). */
export interface RunChain {
  /** The name and the original UID of the first. Keys, labels and object names derive from them. */
  name: string;
  uid: string;
  /** The current UIDs of all, which owner references have. */
  parts: string[];
  /** Whether one of them was restored from a backup. */
  restored?: boolean;
  /** Whether one of them may have gone on after its last known status. */
  lost?: boolean;
  /** The revision of the first. */
  revision?: number | undefined;
}

/** A run's identity, sent with every activity. */
export interface RunIdentity {
  /** The first eight characters of the kube-system namespace's UID. */
  cluster: string;
  namespace: string;
  name: string;
  uid: string;
  plan: { name: string; namespace: string; uid: string };
  operation: PlanOperation;
  /** Absent if the execution sets no mode. A Revert has mode Rollback. */
  mode?: string;
  runMode: string;
  /** Set in a fenced drill and in the revert of its leftovers. No action may write outside it (O4.3). */
  fence?: DrillFence;
  /** The requester, if admission verified it. */
  requestedBy?: string;
  /** The ServiceAccount in the plan's namespace that actions run as. If absent, they use the controller's identity. */
  serviceAccountName?: string;
  chain?: RunChain;
  /** The risks that the execution accepts. */
  accept?: string[];
  /** Another cluster, for which the plan was written. Its stops without a target then need consent (S10.15). */
  writtenFor?: string;
  /** Set if the installation has a journal (S10). */
  journal?: {
    mode: 'BestEffort' | 'Required';
    claim: string;
    /** When the execution was created, and whether it is part of an Emergency run (S10.12). */
    created?: string | undefined;
    isEmergency?: true | undefined;
  };
  /** For a Revert: the execution to undo. Its UID is part of the idempotency key of every undo. */
  target?: {
    name: string;
    uid: string;
    /** For a restored copy: the UID of the original execution, which labels its effects and stored state. */
    origin?: string;
    mode?: string;
    /** The key that sealed it. Absent if a release without seals started it. */
    sealKey?: string;
    revision?: number | undefined;
    undoUnknown?: true;
    force?: true;
    /** It was restored from a journal without gaps, or copied when it was deleted. */
    hasAllRecords?: true;
    chain?: RunChain;
    /** The earlier attempts that are reverted next, newest first. Absent unless the revert takes all attempts. */
    attempts?: string[];
  } & RevertChoices;
  /** The revision of the release that started the run (S8.21). Up to 0.4.0, it is lower or absent in most runs. */
  revision?: number;
  /** The parent run's action that started this run. */
  nesting?: Nesting;
  /** The positions of the actions whose plans are checked before the first write. */
  checkedPlans?: string[];
  /** Its snapshot has the definitions that its nested plans run (O8.7). */
  pinsPlans?: true;
  /** The UIDs of the preempted runs that this run replaces. A Create accepts their objects. */
  supersedes?: string[];
  /** For a real run: the UIDs of the plan's drills that have not cleaned up. A Create replaces their objects. */
  drills?: string[];
  snapshot: SnapshotRef;
  /**
   * The run's workflow ID. Only this workflow, its stages and their rollbacks may act for the run. This field and those
   * below are absent in runs started by a release without seals.
   */
  workflowId?: string;
  /**
   * The hex SHA-256 of the run's input without this identity and the action bodies. It pins the stages, their order and
   * the deadline.
   */
  inputDigest?: string;
  /** Set if a failure is rolled back, or a drill cleans up. Only then may an Execute undo anything. */
  rollsBack?: true;
  /** The bridge's seal over the other fields (docs/operate/security.md#seals). */
  seal?: string;
}

/**
 * Returns the UID that labels the effects this run undoes. That is the target's UID, or the original's if the target is
 * a restored copy (S5.60). For a rollback within a run, it is the run's own UID.
 */
export const undoneUid = ({ uid, chain, target }: Pick<RunIdentity, 'uid' | 'chain' | 'target'>): string =>
  (target?.chain ?? chain)?.uid ?? target?.origin ?? target?.uid ?? uid;

/** Whether the records of what this run undoes come from a backup, which may lack the newest. */
export const undoesRestoredRun = ({ chain, target }: Pick<RunIdentity, 'chain' | 'target'>): boolean =>
  (target?.origin !== undefined && target.hasAllRecords !== true) ||
  (target?.chain ?? chain)?.restored === true;

/** Whether release 0.4.0 or an earlier one began the work that this run does or undoes. Such work keeps that release's defaults. */
export function isWorkOfEarlierRelease(run: Pick<RunIdentity, 'revision' | 'chain' | 'target'>): boolean {
  const work = run.target ?? run;
  return ((work.chain ?? work).revision ?? 0) <= SHARED_REVISION;
}

/** A run, or the target of a revert. */
export type ChainMember = Pick<RunIdentity, 'name' | 'uid' | 'chain'>;

/** The execution after which effects are named: the first of the chain. */
export function effectOwnerOf(member: ChainMember): { name: string; uid: string } {
  const { name, uid } = member.chain ?? member;
  return { name: originalNameOf(name), uid };
}

export const listChainUids = ({ uid, chain }: Omit<ChainMember, 'name'>): string[] => [
  uid,
  ...(chain?.parts ?? []),
];

/** The rules for steering a run. */
export interface SteeringRules {
  /** Retries and skips from unverified users are ignored (O1.10). */
  requireAuthorization?: true;
  /** The unsealed signals `retry`, `skip` and `abort` are ignored. */
  ignoresSignals?: true;
  /**
   * Each Wait has its own cancellation scope, so that a user can skip it. The scope delays a cancel by one microtask,
   * which would reorder the commands in the histories of earlier releases.
   */
  skipsWaits?: true;
  /** The run may write objects, and reads them back after a wait for a person and before a `finally` stage (S14.12). */
  readsBack?: true | undefined;
}

/** The state of steering when a stage starts. */
export interface StageSteering extends SteeringRules {
  /** Like `skipsWaits`, for every action, so that a user can give it up. Set by the run, not by the bridge. */
  givesUp?: true;
  /** The run has waited for a person since its writes were last read back. */
  hasWaited?: true;
  /** IDs of the requests that the run has handled. The stage ignores them. */
  handled?: string[];
  /** The actions that a user has skipped in advance, with their messages, by position. */
  skips?: Record<string, string>;
}

/** The time limits of a fenced drill, in milliseconds. */
export interface DrillTimes {
  holdMs: number;
  timeoutMs: number;
}

/** A nested plan that is checked before its parent's first write (O5.25). */
export interface NestedCheck extends Pick<RunInput, 'staleData' | 'nestedChecks'> {
  /** The position of the action that runs it. */
  at: string;
  /** Its run mode is Preview, so its seal authorizes no action. Absent with `refusal`. */
  run?: RunIdentity | undefined;
  /** Why the plan would not start now. */
  refusal?: { reason: string; message: string };
  /** A parameter is known only in a run, so the plan's own run checks its steps and its coverage. */
  isPartial?: boolean;
}

/** Input of `drPlanExecution`. */
export interface RunInput {
  run: RunIdentity;
  /** RFC 3339. If the first workflow task runs after this time, the run ends without starting anything. */
  startDeadline: string;
  failurePolicy: 'Stop' | 'Continue';
  onFailure: 'Stop' | 'Pause' | 'Rollback';
  /** With Rollback: an earlier run of the plan whose objects are in effect. */
  repeats?: string;
  maxConcurrentStages: number;
  /** Execute: the plan's stages. Revert: empty. */
  stages: StageInput[];
  /** Revert: the stages to undo, in the order to undo them. */
  undo: UndoStageInput[];
  /**
   * Revert: the initial status of the target's stages, by index. Stages with nothing to undo are Skipped, and the
   * others have only a name.
   */
  undoStatuses?: StageStatus[];
  /** Continuation: the bridge's seals over the effects that it carries over, by stage. */
  vouchers?: Record<number, StageSeals | undefined>;
  /** Absent in runs started by an earlier release. */
  steering?: SteeringRules;
  /** The run first checks that the plan is ready, and that it has consent for what it would delete. */
  checksRisks?: true;
  /** For that check: the bridge has found the data to be older than the RPO. */
  staleData?: string | undefined;
  /** For that check: the nested plans that are known before the run. */
  nestedChecks?: NestedCheck[] | undefined;
  /** Set for the Execute of a fenced drill. */
  drill?: DrillTimes;
  mirror: MirrorOptions;
  bounds: RunBounds;
  /** Whether the search attributes are registered. Upserting unregistered attributes would fail the workflow task. */
  searchAttributes: boolean;
}

/** A run's time limits. Each is a bridge flag (S5.55). */
export interface RunBounds extends EffectBounds {
  /** Time limit for one undo step, including all attempts (default 15 min). */
  undoStepMs: number;
  /** Time between reminders for a paused stage (default 10 min). */
  pauseReminderMs: number;
  /**
   * How long the attempts of an externally terminated stage take to give up (default 10 s). Only tests may set it below
   * the time needed to detect a lost attempt. Absent in runs started by an earlier release.
   */
  lastAttemptMs?: number;
}

/** Input of `drStage`. */
export interface StageRunInput {
  run: RunIdentity;
  stage: StageInput;
  /** The current stage phases that `when` refers to, by name. */
  phases: Record<string, string>;
  /** The current phases of all stages, by position, like a task's `packedPhases`. */
  packedPhases?: string;
  /** Whether to wait for a user's decision after a failure that would stop the plan. */
  pauseOnFailure: boolean;
  /**
   * How many more actions the run can gain from the clusters that this stage resolves. Concurrent stages get the same
   * number. Absent, meaning unlimited, in runs started by an earlier release.
   */
  clustersLeft?: number;
  /** In a continuation: the seals over the effects in `stage.carried`. */
  vouchers?: StageSeals;
  steering?: StageSteering;
  mirror: MirrorOptions;
  bounds: RunBounds;
}

/** Result of `drStage` and `drStageRollback`. */
export interface StageResult {
  status: StageStatus;
  /** The stage has already mirrored all its details, so `status` has only what a rollback needs. */
  told?: true;
  /** The cancel that interrupted the stage. It may have reached only the stage's workflow. */
  cancelled?: CancelRecord;
  /** The pace that the bridge last requested from the stage. */
  pace?: MirrorPace;
  /** In a run that rolls back on failure: the workers' seals over the stage's effects. */
  vouchers?: StageSeals;
  /** The next stage must read the run's writes back before its first effect. */
  hasWaited?: true;
  /** The results of the requests that the stage handled. */
  interventions?: Intervention[];
}

/** Input of `drStageRollback`. */
export interface StageRollbackInput {
  run: RunIdentity;
  undo: UndoStageInput;
  steering?: StageSteering;
  /** For a rollback within a run: the workers' seals over the stage's effects. */
  vouchers?: StageSeals;
  mirror: MirrorOptions;
  bounds: RunBounds;
}

/** Input of `drStageSettlement`. The tasks to settle, and their seals, are read from the stage's history. */
export interface SettlementInput {
  /** The first eight characters of the kube-system namespace's UID. */
  cluster: string;
  /** The workflow ID of the stage or rollback that ended. */
  workflowId: string;
  /** The run ID of that workflow. Absent in input from an earlier release. */
  runId?: string;
  bounds: RunBounds;
  /**
   * The bridge's seal over the other fields. It lets the bridge tell its own settlement from a forged one with the same
   * ID.
   */
  seal?: string;
}

/** A worker's seal over an action's effect. */
export interface EffectSeal {
  seal: string;
  /** The part of the effect that the seal covers, if it does not cover all of it. */
  trace?: EffectTrace;
}

/** A stage's seals, keyed by `workflow/action`, or by `workflow/action@cluster` for one cluster. */
export interface StageSeals {
  effects: Record<string, EffectSeal[]>;
  /** The seals over the clusters of per-cluster actions. */
  clusters: Record<string, string>;
}

/** The argument of the `retry`, `skip` and `abort` signals. Without `stage`, it applies to every paused stage. */
export interface Resolution {
  stage?: string;
  reason?: string;
  requestedBy?: string;
}

/** The result of the `progress` query. The status of a closed run is also derived from it. */
export interface RunProgress {
  phase: 'Running' | 'Succeeded' | 'Failed' | 'Cancelled';
  startTime: string;
  message?: string;
  stages: StageStatus[];
  cancelRequest?: CancelRecord;
}

/** Result of `drPlanExecution`. */
export interface RunResult {
  phase: 'Succeeded' | 'Failed' | 'Cancelled';
  reason: EndReason;
  message: string;
  startTime: string;
  completionTime: string;
}
