/**
 * The placement contract between the bridge, client, worker, activities and workflows
 * (docs/dev/contracts/placement/1-resources.md). Only names, tokens and small facts pass through Temporal, never a manifest, a
 * Secret or the content of an S3 store. Access to Temporal grants no authority: every request carries the bridge's
 * seal, and every activity verifies it (P16).
 *
 * | From   | To                         | By                                                                    |
 * | ------ | -------------------------- | --------------------------------------------------------------------- |
 * | bridge | `drPlacement`, `drCluster` | signals `desired`, `retire`, `look` of every entity; signal `resolve` |
 * | client | `drPlacement`              | query `progress`                                                      |
 *
 * The activities are declared in `contract/activities.ts`.
 */
import type { WaitRecord } from '../../api/core/wait.js';
import type { EventType } from '../../api/core/warning.js';
import type {
  PlacementAction,
  PlacementPlanAction,
  RecordedPlan,
} from '../../api/placement/recorded-plan.js';
import type { PlacementStepRequest } from '../../api/placement/requests.js';
import type { Desired, EntityIdentity, Retirement } from '../core/contract-entity.js';

export type { PlacementAction, RecordedPlan };

export const PLACEMENT_WORKFLOWS = {
  /** Manages one DRPlacementControl (P16). */
  placement: 'drPlacement',
  /** Manages one DRCluster (P14.2, P14.3). */
  cluster: 'drCluster',
} as const;

/** The workflow ID prefix of a cluster's DRPlacementControls. It is followed by `<namespace>/<name>/<uid8>/<epoch>`. */
export const placementIdPrefix = (cluster: string): string => `drpc/${cluster}/`;
/** The workflow ID prefix of a cluster's DRClusters. It is followed by `<name>/<uid8>/<epoch>`. */
export const clusterIdPrefix = (cluster: string): string => `drcluster/${cluster}/`;

/** Signals in addition to those that every entity handles. */
export const PLACEMENT_SIGNALS = {
  /** Carries a {@link PlacementResolveRequest}. An update with the same name returns a {@link PlacementResolveOutcome}. */
  resolve: 'resolve',
} as const;
/**
 * An Update of `drPlacement` that returns when the workflow waits again (P11.4). Its argument is a {@link PlacementTurn},
 * and its result a {@link PlacementTurnEnd}. It needs no seal, because it can do no more than the refresh signal.
 */
export const PLACEMENT_TURN_UPDATE = 'turn';

export interface PlacementTurn {
  /** Whether to read the hub again. A turn that follows a new spec need not ask for that. */
  refresh: boolean;
  /** How many placements wait for a turn or a poll. The next turn may come only after all of theirs. */
  queued?: number;
}

export interface PlacementTurnEnd {
  /** After this time the workflow wants its next turn. Its own timer is only a fallback. */
  pollMs?: number | undefined;
}

/** A query of `drPlacement` that takes no argument and returns {@link PlacementProgress}. */
export const PLACEMENT_PROGRESS_QUERY = 'progress';

/** The part of the object that `drPlacement` receives as `Desired.spec`. Activities read the rest from the cluster. */
export interface PlacementDesired {
  /** If absent, only the initial deploy is requested. */
  action?: PlacementAction;
  preferredCluster?: string;
  failoverCluster?: string;
  dryRun?: boolean;
  /** Digest of the whole spec. Changes to other fields are applied to the manifests while no plan is running. */
  digest: string;
  /** Whether `protectedNamespaces` is set, in which case the user removes the PVCs and the workload. */
  isDiscovered?: boolean;
  /** Name of the DRPolicy, for search attribute DrPlan. */
  policy?: string;
  /** Name of the Placement, so that it can be released even after the DRPC is gone. */
  placement?: string;
  /** Whether the search attributes are registered. Upserting unregistered ones would fail the workflow task. */
  searchAttributes?: boolean;
  /** Overrides from the bridge's settings. Defaults are in {@link PLACEMENT_TIMES}. */
  times?: Partial<PlacementTimes>;
  /** The number of history events after which a waiting run continues as new. Defaults to 2000. */
  maxEvents?: number;
}

/** Durations in milliseconds (P11). They are workflow inputs so that tests can shorten them. */
export interface PlacementTimes {
  /** Multiplier for every poll interval and pause. At 1 they are 2 s, 10 s, 60 s and 10 min. */
  pollScale: number;
  /** This and the next six fields are the time limits after which a wait sets `Stuck` (P11.2). */
  answer: number;
  applied: number;
  gate: number;
  secondary: number;
  finalSync: number;
  restore: number;
  delete: number;
  /** Minimum interval between drift repairs (P3.8), and between rechecks of a paused adoption (P13.4). */
  repair: number;
  /** Minimum interval between Events about a stuck wait (P10.6). */
  remind: number;
  /** A second higher fence within this time means that another controller is writing (P13.4). */
  superseded: number;
}

/** The default durations. */
export const PLACEMENT_TIMES: PlacementTimes = {
  pollScale: 1,
  answer: 120_000,
  applied: 120_000,
  gate: 600_000,
  secondary: 900_000,
  finalSync: 1_800_000,
  restore: 1_800_000,
  delete: 300_000,
  repair: 60_000,
  remind: 600_000,
  superseded: 600_000,
};

/**
 * A manual request from the annotation `D/resolve` or `D/abandon` (P1.5). The bridge seals it once it has identified
 * the requester. `skip` applies only to the steps listed in P11.3. `abandon` (P12.3) applies to a cluster or, during
 * deletion, to the plan (`what: 'plan'`).
 */
export type PlacementResolveRequest = PlacementStepRequest & {
  /** Each ID is handled only once. */
  id: string;
  /** When the request was made (RFC 3339). */
  at: string;
  requestedBy?: string;
  /** The bridge's seal of {@link sealedResolve}. */
  seal: string;
};

export type PlacementResolveOutcome =
  | { kind: 'done'; message: string }
  | { kind: 'refused'; message: string };

/**
 * The content that the seal of a {@link PlacementResolveRequest} covers, with purpose `resolve`. It binds the request to one object and
 * one epoch.
 */
export const sealedResolve = (
  { workflowId, uid }: Pick<EntityIdentity, 'workflowId' | 'uid'>,
  { seal: _, ...resolve }: Omit<PlacementResolveRequest, 'seal'> & { seal?: string },
): unknown => ({ workflowId, uid, resolve });

/** The authorization for an effect. Activities verify its seals, their own workflow and the generation (P16). */
export interface PlacementAuthority<S = PlacementDesired> {
  entity: EntityIdentity;
  /** The latest spec from the bridge, which may be newer than that of the running plan. */
  desired: Desired<S>;
  retire?: Retirement;
}

/** `<fence>.<plan>.<write>`, compared as numbers (P3.2). */
export type WriteToken = string;

/** A condition as the workflow reports it. The bridge adds lastTransitionTime. */
export interface PlacementCondition {
  status: 'True' | 'False' | 'Unknown';
  reason: string;
  message: string;
  /** The generation of the plan that established the condition (P10.3). */
  observedGeneration: number;
}

/** A Kubernetes Event (P10.6). */
export interface PlacementEvent {
  type: EventType;
  reason: string;
  message: string;
}

/**
 * One status update, as carried by `mirror` and `record.status`. It contains every field that the workflow owns. The
 * bridge writes each update in order, on top of the fields that it computes itself (P10.1, P10.5).
 */
export interface PlacementUpdate {
  /** Absent until first set. */
  phase?: string;
  progression?: string;
  /** The latest generation that was evaluated. */
  observedGeneration: number;
  /** Set once, from preferredCluster. */
  preferredDecision?: { clusterName: string; clusterNamespace: string };
  /** An RFC 3339 time, or `null` for none. */
  actionStartTime?: string | null;
  /** A Go duration such as `1m2.5s` once the plan has ended, otherwise `null`. */
  actionDuration?: string | null;
  /** The conditions that the workflow owns. The bridge owns Protected. */
  conditions: Partial<Record<'Available' | 'PeerReady' | 'Stuck' | 'Progressing', PlacementCondition>>;
  /** The bridge stores them in an annotation (P10.8). */
  waits?: WaitRecord[];
  /** Steps that ended since the previous update, for `drover_placement_step_seconds`. */
  ended?: { action: string; step: string; seconds: number }[];
  /** To be emitted once. */
  events?: PlacementEvent[];
}

/** The result of the `progress` query. */
export interface PlacementProgress {
  generation: number;
  home?: string;
  plan?: PlanView;
  /** Newest first, at most ten. */
  past: PlanView[];
  /** A request that waits for the running plan. */
  waiting?: { generation: number; action: string; target: string; until: string };
  /** Why adoption is paused (P13.4). */
  paused?: { answer: 'Stop' | 'AllowFailover'; message: string };
  stuck?: { reason: string; message: string; since: string };
  /** The latest result from each cluster, and when it was read. */
  answers: Record<
    string,
    { kind: 'Found' | 'Absent' | 'Unknown'; at?: string; state?: string; message?: string }
  >;
}

/** A plan as it is shown to users. */
export interface PlanView {
  plan: number;
  fence: number;
  generation: number;
  action: PlacementPlanAction;
  sequence: RecordedPlan['sequence'];
  dryRun: boolean;
  home: string;
  target: string;
  startedAt: string;
  endedAt?: string;
  done?: RecordedPlan['done'];
  /** In order. The last step is in progress unless the plan has ended. */
  steps: { step: string; summary: string; startedAt: string; provenAt?: string }[];
  /** The current part of the step in progress. */
  part?: 'gate' | 'write' | 'proof' | 'after' | 'end';
}

/** The part of the object that `drCluster` receives. */
export interface DrClusterDesired {
  clusterFence?: 'Unfenced' | 'Fenced' | 'ManuallyFenced' | 'ManuallyUnfenced';
  s3ProfileName: string;
  cidrs?: string[];
  digest: string;
  times?: Partial<PlacementTimes>;
  maxEvents?: number;
}

/** The complete status of a DRCluster. */
export interface DrClusterUpdate {
  phase?: 'Available' | 'Starting' | 'Fencing' | 'Fenced' | 'Unfencing' | 'Unfenced';
  observedGeneration: number;
  conditions: Partial<
    Record<'Validated' | 'Configured' | 'CIDRsValidated' | 'Fenced' | 'Clean', PlacementCondition>
  >;
  maintenanceModes: {
    storageProvisioner: string;
    targetID: string;
    state: string;
    conditions: { type: string; status: 'True' | 'False' | 'Unknown'; reason: string; message: string }[];
  }[];
  events?: PlacementEvent[];
}
