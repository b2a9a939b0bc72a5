/**
 * What the bridge does for Terraform runs, on its own queue. Each verifies that the workflow which asks is the one that
 * the bridge has recorded for the object, before anything else; all may be repeated.
 */
import type { EngineName } from '../../api/terraform/engine.js';
import type { OperationId } from '../../api/terraform/operation-terms.js';
import type { MirrorEnvelope, ObjectRef } from '../core/contract.js';
import type { EntitySaid } from '../core/contract-entity.js';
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
} from './contract.js';
import type { Refused } from './contract-activities.js';

/** What a run has to know of its pin. No values of variables, no tokens. */
export interface PinSummary {
  type: RunType;
  isDestroy: boolean;
  isReconcile: boolean;
  requester: string;
  engine: { name: EngineName; version: string };
  executionMode: 'local' | 'agent' | 'k8s';
  agentPool?: string;
  /** Whether the bridge gives the permit by itself (T6.6). */
  autoApply: boolean;
  approval: { quorum: number; timeoutMs: number };
  planTimeoutMs: number;
  applyTimeoutMs: number;
  /** How long a person's engine that has the slot is awaited. */
  lockTimeoutMs: number;
  tasks: PinnedTask[];
  notifications: { name: string; events: RunEvent[] }[];
  triggers: { name: string; target: string }[];
  /** Addresses that are in doubt in the workspace (T8.9): a plan that creates one of them has to be acknowledged. */
  inDoubt?: string[];
  /** Digest of the drift that is known of the workspace: only another one is told (T13.3). */
  knownDrift?: string;
}

/** A task of a run: its own namespace's as `name`, the platform's as `namespace/name`. */
export interface PinnedTask {
  name: string;
  stages: TaskStage[];
  enforcementLevel: 'advisory' | 'mandatory';
  overridable: boolean;
  timeoutMs: number;
  maxRunMs: number;
}

/** Where a run is, for a request to be judged. */
export interface RequestContext {
  phase: string;
  stage: string;
  /** Of the plan that waits for an answer. */
  planDigest?: string;
  /** Operation that goes on, and since when it is interrupted. */
  operation?: { id: OperationId; interruptedAt?: string };
  /** Tasks that were not passed and may be overridden now. */
  overridable?: string[];
  /** Addresses of what is in doubt that the plan creates: an approval needs `ack=InDoubt` (T8.9). */
  inDoubtCreated?: string[];
}

/** What a confirmed request means for the run (T1.8). The bridge has done its own part of it already. */
export type ConfirmedRequest =
  /** `permitted`: the quorum is there, and the permit is in the store. */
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
  | Refused;

/** A run that is to be created, by a deterministic name. */
export type CreateRun =
  | { kind: 'reconcile' }
  | { kind: 'trigger'; trigger: string }
  | { kind: 'drift'; at: string };

/** What came of it. */
export type CreatedRun =
  | { kind: 'created'; name: string; uid: string; target: string }
  | { kind: 'skipped'; reason: string; message: string }
  | Refused;

/** Activities for runs. `object` is the run's own. */
export interface TfRunBridgeActivities {
  /** Pins the run, once (T5.1). Refused: it is gone, is being deleted, or its workspace cannot be run. */
  tfPin: (task: { object: ObjectRef }) => Promise<{ kind: 'pinned'; pin: PinSummary } | Refused>;
  /** Signals the present workflow of the run's workspace. `away`: there is none now. */
  tfTellWorkspace: (task: {
    object: ObjectRef;
    signal: 'enqueue' | 'leave' | 'released';
    run: QueuedRun;
  }) => Promise<{ kind: 'told' } | { kind: 'away' } | { kind: 'gone' }>;
  /** Reads the record of a request live, judges it, and does what only the bridge may: permit, interrupt, kill, release. */
  tfConfirmRequest: (task: {
    object: ObjectRef;
    id: string;
    context: RequestContext;
  }) => Promise<ConfirmedRequest>;
  /** The permit of a workspace that applies by itself (T6.6). `waits`: somebody has to approve, and why. */
  tfAutoPermit: (task: {
    object: ObjectRef;
    planDigest: string;
    inDoubtCreated: string[];
  }) => Promise<{ kind: 'permitted' } | { kind: 'waits'; reason: string; message: string }>;
  /** Interrupts a plan whose run is cancelled, or kills it. Refuses an apply: that is a person's, by a request. */
  tfStopPlan: (task: {
    object: ObjectRef;
    operation: OperationId;
    order: 'interrupt' | 'kill';
    reason: string;
  }) => Promise<void>;
  tfCreateRun: (task: { object: ObjectRef; create: CreateRun }) => Promise<CreatedRun>;
}

/** What a new epoch of a workspace goes on from (T3.5). */
export interface WorkspaceFound {
  /** Runs that are not over, by creation. */
  runs: (QueuedRun & { isGranted: boolean })[];
  slot: {
    turn: number;
    held?: { kind: 'run' | 'user' | 'recovery'; holder: string; since: string; reason?: string };
  };
  state?: { serial: number; lineage: string; turn: number; resourceCount: number };
  /** When the last check for drift was begun. */
  lastDriftCheck?: string;
  /** Has the slot although it is over or gone, and has no workflow that would give it back: to be settled. */
  lost?: ClosedRun;
  /** Why nothing may be granted, such as `StateWentBack`. */
  blocked?: { reason: string; message: string };
}

/** Activities for workspaces; vouched for as its mirror is. */
export interface TfWorkspaceBridgeActivities {
  tfLookAtWorkspace: (said: MirrorEnvelope<EntitySaid<null>>) => Promise<WorkspaceFound>;
  tfConfirmWorkspaceRequest: (
    said: MirrorEnvelope<EntitySaid<{ id: string }>>,
  ) => Promise<RequestOutcome & { request?: 'resolve' }>;
  /** Whether a run that is said to be closed is, and what is known of it. */
  tfConfirmClosed: (said: MirrorEnvelope<EntitySaid<ClosedRun>>) => Promise<
    | {
        kind: 'closed';
        type: RunType;
        /** Where its operations are carried out, where that is known. */
        place?: ExecutionPlace;
        /** It was pinned to a workspace of this name that is gone, and has that one's slot in this turn. */
        former?: FormerWorkspace;
      }
    | { kind: 'alive' }
    | { kind: 'over' }
  >;
  /** Has the plans of a closed run interrupted, or killed; nothing where there are none. Its apply goes on (T16.3). */
  tfStopPlans: (
    said: MirrorEnvelope<EntitySaid<ClosedRun & { order: 'interrupt' | 'kill' }>>,
  ) => Promise<void>;
  /** Writes the end of a run that has no workflow any more. Of `apply_unknown` it also creates the run that reconciles (T8.8). */
  tfEndRun: (said: MirrorEnvelope<EntitySaid<{ run: ObjectRef } & TfSettleResult>>) => Promise<void>;
  /** For a drift check (T13.2). */
  tfCreateDriftRun: (said: MirrorEnvelope<EntitySaid<{ at: string }>>) => Promise<CreatedRun>;
}
