/**
 * What bridge and workers say to `drover-server` about one run, under `/runs/v1/<uid of the run>/`.
 *
 * | Request               | By             | Body -> answer                                                               |
 * | --------------------- | -------------- | ---------------------------------------------------------------------------- |
 * | `PUT pin`             | bridge         | {@link RunPin} -> the pin that counts: the first                             |
 * | `GET pin`             | bridge, worker | -> {@link RunPin}                                                            |
 * | `PUT artefact/<name>` | worker         | bytes of `archive` or `variables` -> digest and size                         |
 * | `GET artefact/<name>` | bridge, worker | -> bytes                                                                     |
 * | `GET remote/<name>`   | worker         | -> JSON of the outputs of another workspace that the pin lets it see         |
 * | `POST snapshot`       | worker         | {@link SnapshotRequest} -> {@link RunSnapshot}, the first                    |
 * | `GET snapshot`        | bridge, worker | -> {@link RunSnapshot}; 404 `NotStored`                                      |
 * | `GET plan`            | bridge, worker | -> {@link StoredPlan}; 404 `NotStored`                                       |
 * | `PUT permit`          | bridge         | {@link RunPermit} -> the permit that counts: the first                       |
 * | `GET permit`          | bridge, worker | -> {@link RunPermit}; 404 `NotStored`                                        |
 * | `GET slot`            | bridge, worker | -> {@link SlotView} of its workspace                                         |
 * | `POST slot`           | worker         | {@link GrantRequest} -> {@link SlotView}: the run has the slot               |
 * | `POST release`        | worker         | {@link ReleaseRequest} -> {@link SlotView}: the run has it no more           |
 * | `POST finish`         | bridge         | {} -> {}: it is over, and what is kept of it goes in seven days              |
 *
 * And about one workspace, under `/state/v1/<uid of the workspace>/`: `PUT workspace` ({@link WorkspaceFacts}),
 * `POST start-empty` (T9.6) and `POST free` (`{turn}`; a run's slot goes where its release would let it, a recovery is
 * over) by the bridge, `GET slot` by bridge and worker. Refusals are those of `operation.ts`.
 */
import type { EngineName } from './engine.js';
import type { PlanFacts } from './plan-facts.js';
import type { Digest } from './operation-terms.js';
import type { PinnedSpecs } from './pinned-specs.js';

/** Where runs are served; followed by their uid, then `/` and the request. */
export const RUNS_PATH = '/runs/v1';
/** Where states are served; followed by the uid of their workspace. */
export const STATES_PATH = '/state/v1';

/** Whom a token of Kubernetes must be for, to be one of ours. */
export const SERVER_AUDIENCE = 'drover-server';

/** What a run is to do: read from its objects by the bridge, once, after the grant (T5.1). */
export interface RunPin {
  run: string;
  workspace: string;
  namespace: string;
  runName: string;
  workspaceName: string;
  type: 'plan_only' | 'plan_and_apply' | 'drift_check';
  isDestroy: boolean;
  /** It finds out what an apply of unknown outcome has left (T8.8). */
  isReconcile: boolean;
  targets: string[];
  replace: string[];
  engine: { name: EngineName; version: string };
  workdir: string;
  executionMode: 'local' | 'agent' | 'k8s';
  agentPool?: string;
  planTimeoutMs: number;
  applyTimeoutMs: number;
  /** From the interrupt of an engine to its kill; absent: the runner's default. */
  killAfterMs?: number;
  /** Who asked for the run, when, and what for. */
  about?: { requester: string; createdAt: string; description?: string };
  /** Services that are asked about the run, those that are switched off too (T10.1). */
  tasks?: PinnedRunTask[];
  /** Who is told of the run, those that are switched off too (T11.2). */
  notifications?: PinnedTarget[];
  /** Absent only of runs that nothing is fetched for. */
  specs?: PinnedSpecs;
}

/** A key of a Secret in the namespace of the object that names it. */
export interface PinnedKey {
  name: string;
  key: string;
}

/** A RunTask as a run calls it: what counts for its workspace, with all defaults filled in. */
export interface PinnedRunTask {
  /** Of the RunTask. */
  name: string;
  namespace: string;
  endpointUrl: string;
  stages: ('pre_plan' | 'post_plan' | 'pre_apply' | 'post_apply')[];
  enforcementLevel: 'advisory' | 'mandatory';
  enabled: boolean;
  overridable: boolean;
  timeoutSeconds: number;
  maxRunSeconds: number;
  /** Signs the requests; without it they are not signed. Read as {@link PinnedRunTask.serviceAccountName}. */
  hmacKeySecretRef?: PinnedKey;
  serviceAccountName?: string;
}

/** A NotificationTarget as a run tells it, with all defaults filled in. */
export interface PinnedTarget {
  /** Of the NotificationTarget. */
  name: string;
  namespace: string;
  notificationType: 'webhook' | 'lark_robot';
  /** One of the two says where. */
  endpointUrl?: string;
  endpointUrlFrom?: PinnedKey;
  secretRef?: PinnedKey;
  /** Reads URL and key. */
  serviceAccountName?: string;
  customHeaders?: Record<string, string>;
  events: string[];
  enabled: boolean;
  retryCount: number;
  retryIntervalSeconds: number;
  timeoutSeconds: number;
}

/** The worker has stored what it fetched. */
export interface SnapshotRequest {
  archive: Digest;
  variables: Digest;
  /** That the archive was made from, where it comes from git. */
  commit?: string;
}

/** What a run works from: the server adds the state that there is, and the lock file of the last apply. */
export interface RunSnapshot {
  archive: Digest;
  variables: Digest;
  lockFile?: Digest;
  /** No state: `''` and 0. */
  lineage: string;
  serial: number;
  commit?: string;
  at: string;
}

/** A plan that was made and stored (T6.3). */
export interface StoredPlan {
  planDigest: Digest;
  plan: PlanFacts;
}

/** Leave to apply a plan (T6.5). */
export interface RunPermit {
  planDigest: Digest;
  /** Who has answered, for the record. */
  answers: unknown[];
}

/** Asks for the slot. */
export interface GrantRequest {
  /** As it was read before. */
  turn: number;
}

/**
 * Gives the slot back. What becomes of it the server decides by what is recorded: 409 `Begun` while an apply of the run may
 * be under way; held for a recovery where nobody knows what it did, or a run that was to find out did not; else free.
 */
export interface ReleaseRequest {
  turn: number;
}

/** The slot of a workspace. */
export interface SlotView {
  turn: number;
  held?: { kind: 'run' | 'user' | 'recovery'; holder: string; since: string; reason?: string };
  locked?: { reason: string; since: string };
  /** Of the newest final state. */
  state?: { version: number; lineage: string; serial: number; turn: number; resourceCount: number };
  /** Version of a state that a released runner has brought since the newest final one (T7.5). */
  late?: number;
  /** The server has not been told the name of the workspace yet. */
  isUnnamed?: true;
  /** It has no state, and a former workspace of its name has left resources (T9.6). */
  former?: { uid: string; resourceCount: number };
}

/** Where a workspace is, and whether a person has locked it. */
export interface WorkspaceFacts {
  namespace: string;
  name: string;
  locked?: { reason: string };
}
