/**
 * The activities that the bridge runs for Terraform runs, on its own task queue. Each first verifies that the calling
 * workflow is the one that the bridge has recorded for the object. All are idempotent.
 */
import type { EngineName } from '../../../api/terraform/engine/engine.js';
import type { OperationId } from '../../../api/terraform/operation/terms.js';
import type { MirrorEnvelope, ObjectRef } from '../../core/contract.js';
import type { EntityMessage } from '../../core/contract-entity.js';
import type {
  ClosedRun,
  ExecutionPlace,
  FormerWorkspace,
  QueuedRun,
  RequestOutcome,
  RunEvent,
  RunType,
  TaskStage,
  TfSettleResult,
} from '../contract.js';
import type { TfRefusedAnswer } from './activities.js';
import type { TfRunUpdate } from './updates.js';

/** The parts of the pin that the run workflow needs. It contains no variable values or tokens. */
export interface PinSummary {
  type: RunType;
  isDestroy: boolean;
  isReconcile: boolean;
  requester: string;
  engine: { name: EngineName; version: string };
  executionMode: 'local' | 'agent' | 'k8s';
  agentPool?: string;
  /** Whether the bridge issues the permit automatically (T6.6). */
  autoApply: boolean;
  approval: { quorum: number; timeoutMs: number };
  planTimeoutMs: number;
  applyTimeoutMs: number;
  /** How long to wait for a user's engine that holds the slot. */
  lockTimeoutMs: number;
  tasks: PinnedTask[];
  notifications: { name: string; events: RunEvent[] }[];
  triggers: { name: string; target: string }[];
  /** The workspace's in-doubt addresses (T8.9). A plan that creates one of them must be acknowledged. */
  inDoubt?: string[];
  /** The digest of the workspace's known drift. Only different drift triggers a notification (T13.3). */
  knownDrift?: string;
  /** The kept variables that concern the run, and a sentence about them (T14.5). */
  kept?: { uses: NonNullable<TfRunUpdate['keptVariables']>; message: string };
}

/**
 * A task of a run. It is named `name` if it is in the run's namespace, and `namespace/name` if it is a platform task.
 */
export interface PinnedTask {
  name: string;
  stages: TaskStage[];
  enforcementLevel: 'advisory' | 'mandatory';
  overridable: boolean;
  timeoutMs: number;
  maxRunMs: number;
}

/** The current state of a run, against which a request is validated. */
export interface RequestContext {
  phase: string;
  stage: string;
  /** The digest of the plan that awaits approval. */
  planDigest?: string;
  /** The operation in progress, and when it was interrupted. */
  operation?: { id: OperationId; interruptedAt?: string };
  /** The tasks that did not pass and can be overridden now. */
  overridable?: string[];
  /** The in-doubt addresses that the plan creates. If there are any, an approval needs `ack=InDoubt` (T8.9). */
  inDoubtCreated?: string[];
}

/** The meaning of a confirmed request for the run (T1.8). The bridge has already done its part. */
export type ConfirmedRequest =
  /** `permitted` means that the quorum is reached and the permit is stored. */
  | {
      kind: 'answer';
      answer: 'approve' | 'reject';
      user: string;
      at: string;
      comment?: string;
      permitted: boolean;
    }
  | { kind: 'override'; task: string; user: string; at: string; comment: string }
  | { kind: 'trigger'; name: string; isOn: boolean; user: string; at: string }
  | { kind: 'cancel'; user: string; interrupt: boolean }
  | { kind: 'kill' | 'release' | 'resolve'; user: string; reason: string }
  | TfRefusedAnswer;

/** A run to create. Its name is deterministic. */
export type CreateRun =
  | { kind: 'reconcile' }
  | { kind: 'trigger'; trigger: string }
  | { kind: 'drift'; at: string };

/** The reason of a `skipped` trigger that the bridge may still fire after the run has ended (T14.6). */
export const TRIGGER_HELD = 'TriggerHeld';

/** The result of creating a run. */
export type CreatedRun =
  | { kind: 'created'; name: string; uid: string; target: string }
  | { kind: 'skipped'; reason: string; message: string }
  | TfRefusedAnswer;

/** Returns the fields that a trigger's entry in status gets. */
export function describeFiredTrigger(
  created: CreatedRun,
): Partial<NonNullable<TfRunUpdate['triggers']>[number]> {
  if (created.kind === 'created')
    return { status: 'triggered', target: created.target, targetRun: created.name };
  const { kind, reason, message } = created;
  const status = reason === TRIGGER_HELD ? 'held' : kind === 'skipped' ? 'skipped' : 'failed';
  return { status, errorMessage: `${reason}: ${message}` };
}

/** The bridge's activities for runs. `object` is the calling run. */
export interface TfRunBridgeActivities {
  /**
   * Pins the run, once (T5.1). It is rejected if the run no longer exists or is being deleted, or if its workspace
   * cannot run.
   */
  tfPin: (task: { object: ObjectRef }) => Promise<{ kind: 'pinned'; pin: PinSummary } | TfRefusedAnswer>;
  /**
   * Signals the current workflow of the run's workspace. `told` means that the signal was sent, and `away` that no
   * workflow is running.
   */
  tfTellWorkspace: (task: {
    object: ObjectRef;
    signal: 'enqueue' | 'leave' | 'released';
    run: QueuedRun;
    /** Asks for `notifications`. */
    announce?: boolean;
  }) => Promise<{ kind: 'told' | 'away' | 'gone' } & QueuedRunReview>;
  /**
   * Reads a request's record from the live object, validates it, and performs the steps that only the bridge may:
   * permit, interrupt, kill or release.
   */
  tfConfirmRequest: (task: {
    object: ObjectRef;
    id: string;
    context: RequestContext;
  }) => Promise<ConfirmedRequest>;
  /**
   * Issues the permit for an auto-apply workspace (T6.6). `waits` means that manual approval is required, and gives the
   * reason.
   */
  tfAutoPermit: (task: {
    object: ObjectRef;
    planDigest: string;
    inDoubtCreated: string[];
  }) => Promise<{ kind: 'permitted' } | { kind: 'waits'; reason: string; message: string }>;
  /** Interrupts or kills the plan of a cancelled run. It rejects applies, which only a user's request may stop. */
  tfStopPlan: (task: {
    object: ObjectRef;
    operation: OperationId;
    order: 'interrupt' | 'kill';
    reason: string;
  }) => Promise<void>;
  tfCreateRun: (task: { object: ObjectRef; create: CreateRun }) => Promise<CreatedRun>;
}

/** The starting point for a new epoch of a workspace (T3.5). */
export interface ObservedWorkspace {
  /** The unfinished runs, in creation order. */
  runs: (QueuedRun & { isGranted: boolean })[];
  slot: {
    turn: number;
    held?: { kind: 'run' | 'user' | 'recovery'; holder: string; since: string; reason?: string };
  };
  state?: { serial: number; lineage: string; turn: number; resourceCount: number };
  /** When the last drift check started. */
  lastDriftCheck?: string;
  /** A finished or deleted run that still holds the slot and has no workflow to release it. It must be settled. */
  lost?: ClosedRun;
  /** Why no run may be granted the slot, such as `StateWentBack`. */
  blocked?: { reason: string; message: string };
}

/** The bridge's activities for workspaces. They are authenticated in the same way as the workspace's mirror calls. */
export interface TfWorkspaceBridgeActivities {
  tfLookAtWorkspace: (envelope: MirrorEnvelope<EntityMessage<null>>) => Promise<ObservedWorkspace>;
  tfConfirmWorkspaceRequest: (
    envelope: MirrorEnvelope<EntityMessage<{ id: string }>>,
  ) => Promise<RequestOutcome & { request?: 'resolve' }>;
  /** Verifies that a run's workflow has really closed, and returns what is known about the run. */
  tfConfirmClosed: (envelope: MirrorEnvelope<EntityMessage<ClosedRun>>) => Promise<
    | {
        kind: 'closed';
        type: RunType;
        /** Where the run's operations execute, if known. */
        place?: ExecutionPlace;
        /**
         * Set if the run was pinned to a deleted workspace with the same name, and holds that workspace's slot in the
         * given turn.
         */
        former?: FormerWorkspace;
      }
    | { kind: 'alive' }
    | { kind: 'over' }
  >;
  /** Interrupts or kills the plans of a closed run, if there are any. Its apply continues (T16.3). */
  tfStopPlans: (
    envelope: MirrorEnvelope<EntityMessage<ClosedRun & { order: 'interrupt' | 'kill' }>>,
  ) => Promise<void>;
  /**
   * Writes the final status of a run that no longer has a workflow. For `apply_unknown`, it also creates the reconcile
   * run (T8.8).
   */
  tfEndRun: (envelope: MirrorEnvelope<EntityMessage<{ run: ObjectRef } & TfSettleResult>>) => Promise<void>;
  /** Creates a drift check run (T13.2). */
  tfCreateDriftRun: (envelope: MirrorEnvelope<EntityMessage<{ at: string }>>) => Promise<CreatedRun>;
}

/** What the bridge tells a run that asks for its turn. */
export interface QueuedRunReview {
  /** Why it must not start. */
  obsolete?: { reason: string; message: string } | undefined;
  /** The targets of its events until it is pinned. */
  notifications?: PinSummary['notifications'] | undefined;
}

/** Why a trigger does not fire into a workspace that the same revert undoes (T14.6). */
export const TARGET_UNDONE = 'TargetUndone';
