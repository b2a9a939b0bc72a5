/**
 * The API that the bridge and workers use for one run on `drover-server`, under `/runs/v1/<run UID>/`.
 *
 * | Request               | Caller         | Body -> response                                                  |
 * | --------------------- | -------------- | ----------------------------------------------------------------- |
 * | `PUT pin`             | bridge         | {@link RunPin} -> the stored pin; the first write wins            |
 * | `GET pin`             | bridge, worker | -> {@link RunPin}                                                 |
 * | `PUT artefact/<name>` | worker         | bytes of `archive` or `variables` -> digest and size              |
 * | `GET artefact/<name>` | bridge, worker | -> bytes                                                          |
 * | `GET remote/<name>`   | worker         | -> JSON outputs of another workspace, if the pin allows it        |
 * | `GET earlier`         | worker         | -> `EarlierRuns`                                                  |
 * | `POST snapshot`       | worker         | {@link SnapshotRequest} -> {@link RunSnapshot}; the first wins    |
 * | `GET snapshot`        | bridge, worker | -> {@link RunSnapshot}; 404 `NotStored`                           |
 * | `GET plan`            | bridge, worker | -> {@link StoredPlan}; 404 `NotStored`                            |
 * | `PUT permit`          | bridge         | {@link RunPermit} -> the stored permit; the first write wins      |
 * | `GET permit`          | bridge, worker | -> {@link RunPermit}; 404 `NotStored`                             |
 * | `GET slot`            | bridge, worker | -> {@link SlotView} of the run's workspace                        |
 * | `POST slot`           | worker         | {@link GrantRequest} -> {@link SlotView}; acquires the slot       |
 * | `POST release`        | worker         | {@link ReleaseRequest} -> {@link SlotView}; releases the slot     |
 * | `POST finish`         | bridge         | {} -> {}; ends the run, whose data is deleted after seven days    |
 *
 * The API for one workspace is under `/state/v1/<workspace UID>/`. The bridge calls `PUT workspace`
 * ({@link WorkspaceFacts}), `POST start-empty` (T9.6) and `POST free` (`{turn}`), which frees a run's slot if a release
 * would, or ends a recovery. It also calls `GET kept`, `POST kept/record`, `POST kept/end` (T14.5) and `POST contains`
 * (`{addresses}`, T14.6). The bridge and workers call `GET slot`. Errors are the same as in `operation.ts`.
 */
import type { NotificationTargetSpec } from './schema/notification-target.js';
import type { EngineName } from './engine/engine.js';
import type { EngineOptions } from './engine/options.js';
import type { PlanFacts } from './plans/facts.js';
import type { Digest } from './operation/terms.js';
import type { PinnedSpecs } from './pinned-specs.js';
import type { SourceNotes } from './source/notes.js';

/** The base path of runs. It is followed by `/<uid>/<request>`. */
export const RUNS_PATH = '/runs/v1';
/** The base path of states. It is followed by the workspace's UID. */
export const STATES_PATH = '/state/v1';

/** The audience that a Kubernetes token must have for the server to accept it. */
export const SERVER_AUDIENCE = 'drover-server';

/** The frozen definition of a run. The bridge reads it from the cluster once, after the slot is granted (T5.1). */
export interface RunPin {
  run: string;
  workspace: string;
  namespace: string;
  runName: string;
  workspaceName: string;
  type: 'plan_only' | 'plan_and_apply' | 'drift_check';
  isDestroy: boolean;
  /** Whether the run determines what an apply with an unknown outcome left behind (T8.8). */
  isReconcile: boolean;
  targets: string[];
  replace: string[];
  engine: { name: EngineName; version: string };
  /** A recovery is no time to try a new engine, so `latest` prefers the version that wrote the state (T2.4). */
  keepsEngine?: boolean | undefined;
  workdir: string;
  /** Absent if all options have their defaults. */
  options?: EngineOptions;
  executionMode: 'local' | 'agent' | 'k8s';
  agentPool?: string;
  planTimeoutMs: number;
  applyTimeoutMs: number;
  /** The delay between interrupting and killing an engine. If absent, the runner's default applies. */
  killAfterMs?: number;
  /** Who requested the run, when and why. */
  about?: { requester: string; createdAt: string; description?: string };
  /** The run's tasks, including disabled ones (T10.1). */
  tasks?: PinnedRunTask[];
  /** The run's notification targets, including disabled ones (T11.2). */
  notifications?: PinnedTarget[];
  /** Absent only for runs that fetch nothing. */
  specs?: PinnedSpecs;
}

/** A key of a Secret in the namespace of the referencing object. */
export interface PinnedKey {
  name: string;
  key: string;
}

/** A RunTask with its effective settings for the run's workspace, and all defaults applied. */
export interface PinnedRunTask {
  /** The name of the RunTask. */
  name: string;
  namespace: string;
  endpointUrl: string;
  stages: ('pre_plan' | 'post_plan' | 'pre_apply' | 'post_apply')[];
  enforcementLevel: 'advisory' | 'mandatory';
  enabled: boolean;
  overridable: boolean;
  timeoutSeconds: number;
  maxRunSeconds: number;
  payloadFormat?: 'standard' | 'iac_platform';
  /**
   * The key that signs requests. Without it, they are unsigned. It is read as {@link PinnedRunTask.serviceAccountName}.
   */
  hmacKeySecretRef?: PinnedKey;
  serviceAccountName?: string;
}

/** A NotificationTarget with all defaults applied. */
export interface PinnedTarget {
  /** The name of the NotificationTarget. */
  name: string;
  namespace: string;
  notificationType: NotificationTargetSpec['notificationType'];
  email?: NotificationTargetSpec['email'];
  /** Without `email`, either this or `endpointUrlFrom` is set. */
  endpointUrl?: string;
  endpointUrlFrom?: PinnedKey;
  secretRef?: PinnedKey;
  /** The service account that reads the URL and the key. */
  serviceAccountName?: string;
  customHeaders?: Record<string, string>;
  events: string[];
  enabled: boolean;
  retryCount: number;
  retryIntervalSeconds: number;
  timeoutSeconds: number;
}

/** Sent by the worker after it has stored the fetched inputs. */
export interface SnapshotRequest {
  archive: Digest;
  variables: Digest;
  /** The commit that the archive was built from, if the source is git. */
  commit?: string;
  /** The subject of that commit. */
  commitMessage?: string;
  notes?: SourceNotes;
}

/** The inputs of a run. The server adds the current state and the lock file of the last apply. */
export interface RunSnapshot {
  archive: Digest;
  variables: Digest;
  lockFile?: Digest;
  /** `''` and 0 mean no state. */
  lineage: string;
  serial: number;
  commit?: string;
  commitMessage?: string;
  notes?: SourceNotes;
  at: string;
}

/** A completed and stored plan (T6.3). */
export interface StoredPlan {
  planDigest: Digest;
  plan: PlanFacts;
}

/** The permit to apply a plan (T6.5). */
export interface RunPermit {
  planDigest: Digest;
  /** The approvals, kept for auditing. */
  answers: unknown[];
}

/** Requests the workspace's slot. */
export interface GrantRequest {
  /** The turn from the previous read of the slot. */
  turn: number;
}

/**
 * Releases the slot. The server decides the outcome from its own records. It returns 409 `Begun` while the run's apply
 * may be in progress. It holds the slot for recovery if the apply's outcome is unknown, or if a reconcile run failed to
 * determine it. Otherwise, it frees the slot.
 */
export interface ReleaseRequest {
  turn: number;
}

/** The slot of a workspace. */
export interface SlotView {
  turn: number;
  held?: { kind: 'run' | 'user' | 'recovery'; holder: string; since: string; reason?: string };
  locked?: { reason: string; since: string };
  /** Describes the latest final state. */
  state?: { version: number; lineage: string; serial: number; turn: number; resourceCount: number };
  /** The version of a state that a released runner uploaded after the latest final state (T7.5). */
  late?: number;
  /** The server has not received the workspace's name yet. */
  isUnnamed?: true;
  /** Set if the workspace has no state and a deleted workspace with the same name left resources behind (T9.6). */
  former?: { uid: string; resourceCount: number };
}

/** A workspace's namespace and name, and whether a user has locked it. */
export interface WorkspaceFacts {
  namespace: string;
  name: string;
  locked?: { reason: string };
  /** Whether it has secret variables. Only a run reads their values. */
  hasSecrets?: boolean;
  /** When its namespace was created. An older state belongs to an earlier namespace of that name (T9.7). */
  namespaceCreated?: string | undefined;
}
